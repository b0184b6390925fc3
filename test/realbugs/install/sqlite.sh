# The release $1 of SQLite, with its library and header.
micromamba create --quiet --yes --channel conda-forge --prefix "$2" --relocate-prefix /opt/release "libsqlite=$1"
