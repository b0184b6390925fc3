# The release $1 of RQ, for the system's Python, and a Redis.
micromamba create --quiet --yes --channel conda-forge --prefix "$2" --relocate-prefix /opt/release redis-server=7.0.4
/usr/bin/python3 -m pip install --quiet --no-compile --target "$2/python" "rq==$1" redis==5.0.8 click==8.1.7
# Mounted files all have the same time, so the bytecode must not depend on it.
/usr/bin/python3 -m compileall -q --invalidation-mode unchecked-hash -s "$2" -p /opt/release "$2/python"
