# Produces one record after the other with acks=all, and checks that each acknowledged one can be read.
brokers=$1
for n in $(seq 20); do
  until echo $n | kcat -b $brokers -P -t numbers -X acks=all -X message.timeout.ms=10000; do sleep 1; done
  sleep 0.2
done
for try in $(seq 10); do
  found=$(timeout 10 kcat -b $brokers -C -t numbers -e -q | sort -u | wc -l)
  [ $found = 20 ] && exit 0
  sleep 3
done
echo "only $found of 20 acknowledged records can be read"
exit 1
