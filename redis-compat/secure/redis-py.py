"""redis-py as a user over TLS."""

import os
import sys

sys.path.insert(0, os.environ["COMPAT_LIB"])
import redis
from steps import ALL_BYTES, HOST, done, equal, raises, step


def works(port, **certificate):
    r = redis.Redis(HOST, int(os.environ[port]), username="anna", password="sesame", socket_timeout=20,
                    ssl=True, ssl_ca_certs="ca.crt", ssl_check_hostname=True, **certificate)
    large = ALL_BYTES * 40_000
    equal(r.pipeline(False).set("anna:k", large).get("anna:k").get("anna:k").execute(), [True, large, large])
    raises(redis.exceptions.NoPermissionError, "keys", lambda: r.get("other"))


step("tls/user")(lambda: works("COMPAT_TLS_PORT"))
step("tls/certificate")(lambda: works("COMPAT_CERTIFICATE_PORT", ssl_certfile="client.crt", ssl_keyfile="client.key"))
step("tls/no-certificate")(lambda: raises(redis.ConnectionError, "", lambda: works("COMPAT_CERTIFICATE_PORT")))
done()
