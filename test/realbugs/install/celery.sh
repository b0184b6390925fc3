# Celery with the release $1 of Kombu, for the system's Python, and a Redis.
micromamba create --quiet --yes --channel conda-forge --prefix "$2" --relocate-prefix /opt/release redis-server=7.0.4
/usr/bin/python3 -m pip install --quiet --no-compile --target "$2/python" celery==5.4.0 "kombu==$1" redis==5.0.8
# Mounted files all have the same time, so the bytecode must not depend on it.
/usr/bin/python3 -m compileall -q --invalidation-mode unchecked-hash -s "$2" -p /opt/release "$2/python"
