# The release $1 of persist-queue, for the system's Python.
/usr/bin/python3 -m pip install --quiet --no-compile --target "$2/python" "persist-queue==$1"
# Mounted files all have the same time, so the bytecode must not depend on it.
/usr/bin/python3 -m compileall -q --invalidation-mode unchecked-hash -s "$2" -p /opt/release "$2/python"
