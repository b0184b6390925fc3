servers:
  member:
    build: ./member
    count: 5
    args: --name ${name} --bind ${ip} --listen :8080 --join ${each member ${name}}
clients:
  observer:
    build: ./observer
    args: ${each member ${name}}
