#!/bin/sh
# Made people.tar.gz. The aergo on the PATH was that of 64e4428e0, which has neither links nor requests.
# srv is a host's root with two people, and hub a shared folder in which ben may write.
set -e
out=$PWD/people.tar.gz
cd "$(mktemp -d)"
export AERGO_HOME=$PWD/home AERGO_IDENTITY=ada
aergo init hub
aergo -C hub put prices pen price=2
aergo -C hub commit -m Prices
aergo -C hub share .
key=$(AERGO_HOME=$PWD/ben AERGO_IDENTITY=ben aergo -C hub directory key)
aergo -C hub share add ben "$key"
mkdir srv
aergo people add ben --root srv
aergo people key ben "$key" --root srv
aergo people add cy --root srv
aergo people revoke cy --root srv
tar --owner 0 --group 0 --numeric-owner -czf "$out" home/keys ben/keys hub srv
