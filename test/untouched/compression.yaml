# A Java client whose codecs unpack their native libraries into /tmp. Its class archive is on the simulated disk, too.
servers:
  echo:
    run: /usr/bin/python3 /echo.py
    files:
      /echo.py: |
        import socketserver
        class Echo(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                self.wfile.write(self.rfile.read())
        socketserver.ThreadingTCPServer(("", 7), Echo).serve_forever()
clients:
  client:
    prepare: java -Xshare:dump -XX:SharedArchiveFile=/classes.jsa
    run: [java, "-Xshare:on", "-XX:SharedArchiveFile=/classes.jsa", -cp, "/app:/app/*", Compress]
    mount: {/app: ../../out/untouched/java}
duration: 5s
