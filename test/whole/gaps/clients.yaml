# The part of the cluster file that both systems share. gaps.sh appends it to lockstep.yaml and to kafka.yaml, and writes
# the results into out/_gaps, to which all paths are relative. The schedule of a run chooses the settings.
settings:
  fault: [kill]
  timeouts: [default, short]
  coordinator: [leader, other]
  controller: [other, leader]
clients:
  conductor:
    build: ../../test/whole/gaps/conductor
    args: -fault ${fault} -coordinator ${coordinator} -controller ${controller} ${each node ${name}:9092}
  franz-go:
    build: ../../test/whole/gaps/franz
    args: ${each node ${name}:9092} ${timeouts}
  java:
    run: >
      java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp "/jars/*:/classes"
      Client ${each node ${name}:9092} ${timeouts}
    mount: {/jars: ./jars, /classes: ./classes}
  librdkafka:
    run: python3 -u /client.py ${each node ${name}:9092} ${timeouts}
    env: {PYTHONPATH: /packages}
    mount: {/client.py: ../../test/whole/gaps/client.py, /packages: ./python}
faults: none
