#!/bin/sh
# Made gitremote.tar.gz. The aergo on the PATH was release 0.5, which keeps a git remote in refs/aergo/data.
# hub.git has an erasure, but has refused the force-push that would have removed the value.
set -e
out=$PWD/gitremote.tar.gz
cd "$(mktemp -d)"
export AERGO_HOME=$PWD/home AERGO_IDENTITY=ada
git init -q --bare --template= hub.git
aergo init a
aergo -C a put t x n=1
aergo -C a put t y secret=Zq8Kw3Vj5
aergo -C a commit -m First
aergo -C a share "git+$PWD/hub.git"
aergo -C a put t y secret=none
aergo -C a put t z "text=$(head -c 45000 /dev/urandom | base64 -w 0 | tr -d +/=)"
aergo -C a sync
aergo -C a erase t y secret --reason pasted
mkdir hub.git/hooks
printf '#!/bin/sh\ngit merge-base --is-ancestor $2 $3\n' >hub.git/hooks/update
chmod +x hub.git/hooks/update
aergo -C a sync && exit 1
rm -r hub.git/hooks
git -C hub.git gc -q --prune=now
tar --owner 0 --group 0 --numeric-owner -czf "$out" home/keys hub.git
