# redis-rb as a user over TLS.

require "#{ENV.fetch('COMPAT_LIB')}/steps"
require 'openssl'
require 'redis'

def works(port, **certificate)
  r = Redis.new(url: "rediss://anna:sesame@#{HOST}:#{ENV.fetch(port)}", driver: :ruby,
                ssl_params: { ca_file: 'ca.crt', **certificate })
  large = 'r' * 1_000_000
  r.set('anna:k', large)
  equal r.get('anna:k'), large
  raises(Redis::CommandError, 'NOPERM') { r.get('other') }
end

step('tls/user') { works('COMPAT_TLS_PORT') }
step('tls/certificate') do
  works('COMPAT_CERTIFICATE_PORT', cert: OpenSSL::X509::Certificate.new(File.read('client.crt')),
                                   key: OpenSSL::PKey.read(File.read('client.key')))
end
done
