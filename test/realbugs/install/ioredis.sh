# The release $1 of ioredis, for the system's Node, and a Redis.
micromamba create --quiet --yes --channel conda-forge --prefix "$2" --relocate-prefix /opt/release redis-server=7.0.4
npm install --silent --ignore-scripts --omit optional --prefix "$2" "ioredis@$1"
