#!/bin/sh
# Reads a topic from the replicas in a rack. ../doc.go describes the arguments and the output.
# With -E, kcat goes on while a node is down.
exec kcat -C -E -q -u -b "$2" -t "$3" -o beginning -X client.rack="$4" \
  -f '{"event": "consumed", "partition": %p, "offset": %o, "value": "%s"}\n'
