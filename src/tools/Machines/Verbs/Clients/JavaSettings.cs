// No test runs these texts. They follow the sources of Lettuce and Jedis.
using System.Linq;

namespace Hexad.Machines;

/// <summary>Source code that connects the libraries of Java.</summary>
internal static class JavaSettings
{
    public static string Lettuce(ClientTarget target) => $$"""
        import io.lettuce.core.*;
        import java.time.Duration;

        public class Hexad {
            {{Login(target)}}

            public static RedisClient createClient() {
                // Keep blocking calls, such as BLPOP, shorter than this timeout.
                RedisURI.Builder primary = login(RedisURI.builder(), 10).withSentinelMasterId({{Literal(target.View.MasterName)}});
                RedisURI[] sentinels = { {{target.Sentinels(static at => $"sentinel({Literal(at.Host)}, {at.Port})")}} };
                for (RedisURI sentinel : sentinels) primary.withSentinel(sentinel);
                RedisClient client = RedisClient.create(primary.build());
                client.setOptions(options());
                return client;
            }

            static RedisURI sentinel(String host, int port) {
                return login(RedisURI.Builder.redis(host, port), 1).build();
            }

            static RedisURI.Builder login(RedisURI.Builder uri, int seconds) {
                return uri.withAuthentication(USER, PASSWORD){{target.IfTls(".withSsl(true)")}}.withTimeout(Duration.ofSeconds(seconds));
            }

        {{LettuceOptions(target)}}
        }
        """;

    public static string SpringBoot(ClientTarget target) => $$"""
        import io.lettuce.core.*;
        import java.time.Duration;
        import java.util.Set;
        import org.springframework.context.annotation.*;
        import org.springframework.data.redis.connection.RedisSentinelConfiguration;
        import org.springframework.data.redis.connection.lettuce.*;

        @Configuration
        public class HexadConfiguration {
            {{Login(target)}}

            @Bean
            LettuceConnectionFactory redisConnectionFactory() {
                var sentinels = new RedisSentinelConfiguration({{Literal(target.View.MasterName)}},
                    Set.of({{target.Sentinels(static at => Literal(ClientTarget.HostAndPort(at)))}}));
                sentinels.setUsername(USER);
                sentinels.setPassword(PASSWORD);
                sentinels.setSentinelUsername(USER);
                sentinels.setSentinelPassword(PASSWORD);
                // Keep blocking calls, such as BLPOP, shorter than this timeout.
                return new LettuceConnectionFactory(sentinels, LettuceClientConfiguration.builder()
                    .commandTimeout(Duration.ofSeconds(10)).clientOptions(options()){{target.IfTls(".useSsl()")}}.build());
            }

        {{LettuceOptions(target)}}
        }
        """;

    public static string Jedis(ClientTarget target) => $$"""
        import java.util.Set;
        import redis.clients.jedis.*;

        public class Hexad {
            {{Login(target)}}

            public static JedisSentinelPool createPool() throws Exception {
                var sentinels = Set.of({{target.Sentinels(static at => $"new HostAndPort({Literal(at.Host)}, {at.Port})")}});
                // Keep blocking calls shorter than 10 s. A subscriber must ping() more often, and subscribe again after an exception.
                // The pool only listens to the sentinels. Their timeout makes it ask again each minute, which it logs.
                return new JedisSentinelPool({{Literal(target.View.MasterName)}}, sentinels, config(10_000, 10_000), config(1000, 60_000));
            }

            static JedisClientConfig config(int timeoutMs, int blockingMs) throws Exception {
                var config = DefaultJedisClientConfig.builder().user(USER).password(PASSWORD).connectionTimeoutMillis(1000)
                    .socketTimeoutMillis(timeoutMs).blockingSocketTimeoutMillis(blockingMs);{{target.IfTls(JedisTls(target))}}
                return config.build();
            }
        }
        """;

    private static string LettuceOptions(ClientTarget target) => $$"""
            // A command's timeout closes no connection. Only these options of Linux do, and they need netty-transport-native-epoll.
            static ClientOptions options() {
                SocketOptions socket = SocketOptions.builder().connectTimeout(Duration.ofSeconds(1))
                    .keepAlive(SocketOptions.KeepAliveOptions.builder()
                        .enable().idle(Duration.ofSeconds(2)).interval(Duration.ofSeconds(1)).count(3).build())
                    .tcpUserTimeout(SocketOptions.TcpUserTimeoutOptions.builder().enable().tcpUserTimeout(Duration.ofSeconds(5)).build())
                    .build();
                return ClientOptions.builder().socketOptions(socket){{target.IfTls(LettuceTls(target))}}
                    .timeoutOptions(TimeoutOptions.enabled()).build();
            }
        """;

    private static string LettuceTls(ClientTarget target) =>
        $"\n            .sslOptions(SslOptions.builder().trustManager(new java.io.File({Literal(target.AuthorityFile)})).build())";

    private static string JedisTls(ClientTarget target) => $$"""

                var store = java.security.KeyStore.getInstance("PKCS12");
                store.load(null, null);
                try (var file = new java.io.FileInputStream({{Literal(target.AuthorityFile)}})) {
                    for (var authority : java.security.cert.CertificateFactory.getInstance("X.509").generateCertificates(file))
                        store.setCertificateEntry("ca-" + store.size(), authority);
                }
                var trust = javax.net.ssl.TrustManagerFactory.getInstance("PKIX");
                trust.init(store);
                var context = javax.net.ssl.SSLContext.getInstance("TLS");
                context.init(null, trust.getTrustManagers(), null);
                var parameters = new javax.net.ssl.SSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                config.ssl(true).sslSocketFactory(context.getSocketFactory()).sslParameters(parameters);
        """;

    private static string Login(ClientTarget target) => $"static final String USER = {Literal(target.User)}, PASSWORD = "
        + (target.Password is { } shown ? $"{Literal(shown)};" : $"System.getenv(\"{ClientTarget.PasswordVariable}\");");

    // Java replaces Unicode escapes before it parses, so they cannot stand for a quote, a backslash or a line break.
    private static string Literal(string text) => '"' + string.Concat(text.Select(static c => c switch
    {
        '"' or '\\' => $"\\{c}",
        '\n' => "\\n",
        '\r' => "\\r",
        < ' ' or > '~' => $"\\u{(int)c:x4}",
        _ => $"{c}",
    })) + '"';
}
