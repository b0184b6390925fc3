# The release $1 of asyncpg, for the system's Python, and a PostgreSQL.
micromamba create --quiet --yes --channel conda-forge --prefix "$2" --relocate-prefix /opt/release postgresql=13.2
/usr/bin/python3 -m pip install --quiet --no-compile --target "$2/python" "asyncpg==$1"
# Mounted files all have the same time, so the bytecode must not depend on it.
/usr/bin/python3 -m compileall -q --invalidation-mode unchecked-hash -s "$2" -p /opt/release "$2/python"
