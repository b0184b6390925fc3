# HAProxy with Debian's configuration, which enters a chroot and changes the user. A second file adds what it serves.
servers:
  web:
    run: /usr/bin/python3 -m http.server --directory /srv 8080
    files: {/srv/index.html: hello}
  proxy:
    # This is what the package does when it is installed.
    prepare: /usr/sbin/useradd --system --user-group haproxy && mkdir /var/lib/haproxy /run/haproxy
    run: /usr/sbin/haproxy -Ws -f /etc/haproxy/haproxy.cfg -f /etc/site.cfg -p /run/haproxy.pid -S /run/haproxy-master.sock
    mount: {/etc/haproxy: /etc/haproxy}
    files:
      /etc/site.cfg: |
        listen site
          bind :80
          server web web:8080 check
clients:
  client:
    run: /usr/bin/python3 /client.py
    files:
      /client.py: |
        import http.client, time, urllib.request
        answers = 0
        while answers < 20:
            time.sleep(0.5)
            try:
                answers += urllib.request.urlopen("http://proxy/", timeout=5).read() == b"hello"
            except (OSError, http.client.HTTPException) as error:
                print(error, flush=True)
duration: 10s
