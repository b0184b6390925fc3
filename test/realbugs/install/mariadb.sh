# Debian's MariaDB, which must be a release of the series $1. The packages are only unpacked.
mkdir "$2"
cd "$2"
apt-get download --quiet mariadb-server-core libaio1 libdaxctl1 libkmod2 libndctl6 libnuma1 libpcre2-8-0 libpmem1 liburing2 >&2
ls mariadb-server-core_*"$1".*.deb >&2
for package in *.deb; do
  dpkg-deb --extract "$package" .
  rm "$package"
done
