#!/usr/bin/env bash
# Sweeps an empty ASP.NET server with the usual faults, and without any setting of its runtime.
#
#   test/linux/aspnet.sh SIM FOLDER PREFIX    FOLDER gets the build; PREFIX is a conda environment with dotnet 10
set -euo pipefail
sim=$1
out=$2
prefix=$(realpath "$3")
mkdir -p "$out/source" "$out/no-packages"
cp "$(dirname "$0")"/aspnet/* "$out/source"
DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=true DOTNET_NOLOGO=1 DOTNET_CLI_HOME=$(realpath "$out") \
  "$prefix/lib/dotnet/dotnet" build "$out/source" --source "$(realpath "$out/no-packages")" --disable-build-servers -c Release -o "$out/app"
cat >"$out/cluster.yaml" <<YAML
duration: 20s
servers:
  web:
    run: /opt/conda/lib/dotnet/dotnet server.dll --urls http://+:8080
    workdir: /app
    mount: {/app: ./app, /opt/conda: "$prefix"}
clients:
  asks:
    run: for i in 1 2 3 4 5; do until curl -sm 5 web:8080 | grep -x hello; do sleep 2; done; sleep 4; done
YAML
"$sim" sweep "$out/cluster.yaml" --seeds 1..3 --workers 1 --artefacts "$out/artefacts"
