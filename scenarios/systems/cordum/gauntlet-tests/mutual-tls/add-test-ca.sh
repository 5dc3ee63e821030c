# Adds a new CA to those that the servers trust. Two client certificates of it, for one key, go into a Secret for later steps.
. mutual-tls/common.sh
download "cordum-$store-server-tls"
cd "$work"

new_key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
openssl req -x509 $new_key -subj '/CN=Test CA' -keyout test-ca.key -out test-ca.crt
openssl req -new $new_key -subj /CN=test-client -keyout test.key -out test.csr

echo 'extendedKeyUsage = clientAuth' > extensions
# issue NAME DAYS
issue() { openssl x509 -req -in test.csr -extfile extensions -CA test-ca.crt -CAkey test-ca.key -days "$2" -out "$1.crt"; }
issue current 1
# It expires in the second in which it is issued.
issue expired 0

kubectl create secret generic "$store-test-clients" --from-file=test.key --from-file=current.crt --from-file=expired.crt
bundle=$(cat ca.crt test-ca.crt | base64 -w0)
kubectl patch secret "cordum-$store-server-tls" -p "{\"data\": {\"ca.crt\": \"$bundle\"}}"
