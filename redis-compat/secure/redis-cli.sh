# shellcheck shell=bash source=/dev/null
# redis-cli as a user over TLS.

source "$COMPAT_LIB/steps.sh"

anna() { timeout 20 redis-cli --tls --cacert ca.crt --user anna --pass sesame --no-auth-warning "$@"; }
works() { equal "$(anna "$@" SET anna:k v)" OK && contains "$(anna "$@" GET other)" NOPERM; }

user() { works -p "$COMPAT_TLS_PORT"; }
certificate() { works -p "$COMPAT_CERTIFICATE_PORT" --cert client.crt --key client.key; }
no_certificate() { ! works -p "$COMPAT_CERTIFICATE_PORT"; }
step tls/user user
step tls/certificate certificate
step tls/no-certificate no_certificate
done_with_steps
