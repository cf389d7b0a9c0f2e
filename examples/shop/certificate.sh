# certificate.sh
set -e
cd secrets
new() {
  openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1.key"
  openssl req -x509 -days 90 -subj "/CN=$1" -key "$1.key" -out "$1.pem" "${@:2}"
}
[ -f ca.pem ] || new ca
new "$1" -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE \
  -addext "subjectAltName=DNS:${2:-$1}"
