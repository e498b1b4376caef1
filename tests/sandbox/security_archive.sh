#!/bin/sh
# Makes the only source of a host's apt an archive that is labelled as Debian's for security upgrades. It has the named
# packages as they are installed, with their own scripts and units, under a higher version.
set -eu
. /etc/os-release
rm -rf /srv/archive /etc/apt/sources.list /etc/apt/sources.list.d/*
# Images for containers may turn off all daily work of apt, which those for machines do not.
rm -f /etc/apt/apt.conf.d/docker-disable-periodic-update
mkdir /srv/archive
cd /srv/archive

for package in "$@"; do
    root=$(mktemp -d)
    chmod 755 "$root"
    # The image has no manuals, and /lib is a link where packages have a folder.
    dpkg -L "$package" | grep -vxE '/(lib|bin|sbin)' | tar -c --no-recursion --ignore-failed-read -T - 2>/dev/null |
        tar -x -C "$root"
    mkdir "$root/DEBIAN"
    for part in $(dpkg-query --control-list "$package"); do
        cp -p "$(dpkg-query --control-path "$package" "$part")" "$root/DEBIAN/$part"
    done
    dpkg-query --status "$package" | sed -e '/^Status:/d' -e '/^Conffiles:/d' -e '/^ \//d' -e '/^Version:/s/$/+fix/' \
        >"$root/DEBIAN/control"
    conffiles=/var/lib/dpkg/info/$package.conffiles
    [ ! -e "$conffiles" ] || cp "$conffiles" "$root/DEBIAN/conffiles"
    dpkg-deb -Znone --build "$root" "$package.deb" >/dev/null
    rm -r "$root"
    {
        dpkg-deb --field "$package.deb"
        echo "Filename: ./$package.deb"
        echo "Size: $(stat -c %s "$package.deb")"
        echo "SHA256: $(sha256sum <"$package.deb" | cut -d' ' -f1)"
        echo
    } >>Packages
done

cat >Release <<RELEASE
Origin: Debian
Label: Debian-Security
Codename: $VERSION_CODENAME-security
Date: $(date -Ru)
SHA256:
 $(sha256sum <Packages | cut -d' ' -f1) $(stat -c %s Packages) Packages
RELEASE
echo 'deb [trusted=yes] copy:/srv/archive ./' >/etc/apt/sources.list
