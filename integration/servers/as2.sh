# shellcheck shell=bash
# Shared parts of the AS2 partners. Sourced, never run.
#   KEYS         a directory with PEER.pem, which has a key and its certificate, and FAIRLEAD.crt
#   PARTNER_URL  where to send
# A partner receives under the AS2 name "secure", into DIR/data/in; all but as2-lib also receive under
# the name of each other mode. It sends the files in DIR/data/out/MODE to FAIRLEAD, with MODE as its
# own name, and moves each to DIR/data/sent once it has verified the MDN. The mode "secure" signs and
# encrypts binary content, and each other mode changes one thing.
. "$(dirname "$0")/lib.sh"
begin "$@"
MODES=(secure unsigned unencrypted compressed async text)
mkdir -p "$DATA"/{in,sent} "${MODES[@]/#/$DATA/out/}"

# make_keystore: writes ETC/keys.p12, in the old format that OpenAS2 needs.
make_keystore() {
  openssl pkcs12 -export -legacy -in "$KEYS/PEER.pem" -name peer -certfile "$KEYS/FAIRLEAD.crt" -caname fairlead \
    -passout "pass:$PASSWORD" -out "$ETC/keys.p12"
}
