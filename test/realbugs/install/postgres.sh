# The release $1 of PostgreSQL.
micromamba create --quiet --yes --channel conda-forge --prefix "$2" --relocate-prefix /opt/release "postgresql=$1"
