# The release $1 of Apache Kafka.
sh ../../../examples/apachekafka/install.sh "$1" "$2"
