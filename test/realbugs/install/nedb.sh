# The release $1 of NeDB, for the system's Node.
npm install --silent --ignore-scripts --omit optional --prefix "$2" "nedb@$1"
