# The release $1 of Redis.
micromamba create --quiet --yes --channel conda-forge --prefix "$2" --relocate-prefix /opt/release "redis-server=$1"
