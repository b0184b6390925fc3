# This file has every key.
servers:
  db: &db
    count: 2
    versions:
      1.10: example.com/db/cmd/db@v1.10.0
      new: {build: ./counter, args: [--new, "a ${index}"], tags: "fast, pure"}
    args: >
      --name ${name} --title "two words" ''
      --peers ${each db ${name}=${ip}:80}
    env: {MODE: 010, SELF: "${name}"}
    ldflags: -X main.version=1
    files:
      /etc/${name}.txt: |
        I am ${index}
      /etc/db.conf: {template: db.conf}
      /etc/certs: {copy: certs}
      /var/lib/db/:
  other:
    <<: *db
    count:
    versions:
    build: example.com/other
    args:
    files:
    env: [A=b=c]
clients:
  load: {build: ./counter, args: "${each other ${ip}} ${ip}"}
faults: [upgrade, crash]
duration: 1.5s
settle: 1m
