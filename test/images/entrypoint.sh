#!/bin/sh
# Like the entry points of official images, this edits the image as root, and then runs the server as another user.
set -e
if [ "$(id -u)" = 0 ]; then
  if grep -q '^bind ' /etc/redis/redis.conf; then # only once, because a power loss during sed -i may empty the file
    sed -i -e '/^bind /d' -e '/^daemonize /d' -e '/^logfile /d' -e 's/^protected-mode yes/protected-mode no/' /etc/redis/redis.conf
    sync /etc/redis/redis.conf /etc/redis
  fi
  rm -rf /usr/share/doc/redis-server
  mkdir -p /run/redis
  find /run/redis /var/lib/redis \! -user redis -exec chown redis '{}' +
  exec gosu redis "$0" "$@"
fi
[ "$(id -un)" = redis ]
exec "$@"
