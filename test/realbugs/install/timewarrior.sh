# Debian's Timewarrior, which must be the release $1. The package is only unpacked.
mkdir "$2"
cd "$2"
apt-get download --quiet timewarrior >&2
dpkg-deb --extract timewarrior_"$1"*.deb .
rm timewarrior_*.deb
