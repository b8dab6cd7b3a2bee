// Only a timeout frees a client that waits for a silent machine. Each text has two: a short one for connecting and for sentinels, so that
// the next is tried soon, and one for replies, which exceeds the longest blocking call that the library makes by itself.
// tests/tools/Applications/connect runs these texts.
using System;

using static Hexad.Machines.ClientTarget;

namespace Hexad.Machines;

/// <summary>Source code that connects a library, and lets it find another machine.</summary>
internal static class LibrarySettings
{
    public static string RedisPy(ClientTarget target) => $$"""
        import socket
        import sys
        {{PythonSentinel(target, "NoBackoff")}}
        # Only these probes free a subscriber. Let it call get_message(timeout=1) in a loop that goes on after an error.
        probes = {socket.TCP_KEEPIDLE: 2, socket.TCP_KEEPINTVL: 1, socket.TCP_KEEPCNT: 5} if sys.platform == "linux" else {}
        # Keep blocking calls, such as BLPOP, shorter than socket_timeout.
        client = sentinel.master_for({{Literal(target.View.MasterName)}}, socket_timeout=10,
                                     socket_keepalive=True, socket_keepalive_options=probes, **login)
        """;

    public static string Rq(ClientTarget target) => $$"""
        from redis.sentinel import SentinelManaged{{target.IfTls("SSL")}}Connection
        from rq import VERSION, Worker
        {{PythonSentinel(target, "ConstantBackoff, NoBackoff")}}

        # Without retries, a worker quits at the first timeout. Without this class, each retry goes to the same machine.
        class RediscoveringConnection(SentinelManaged{{target.IfTls("SSL")}}Connection):
            def send_packed_command(self, *args, **kwargs):
                self.connect()
                super().send_packed_command(*args, **kwargs)

        connection = sentinel.master_for({{Literal(target.View.MasterName)}}, socket_timeout=15, retry=Retry(ConstantBackoff(1), 30),
                                         connection_class=RediscoveringConnection, **login)

        # With this worker_ttl, a worker blocks for 5 s, not 405. With a second queue, it takes jobs in a way that a failover redelivers.
        def make_worker(worker_class=Worker):
            ttl = "default_worker_ttl" if VERSION.startswith("1.") else "worker_ttl"
            return worker_class(["default", "spare"], connection=connection, **{ttl: 20})
        """;

    public static string Celery(ClientTarget target) => $$"""
        # celeryconfig.py, for app.config_from_object("celeryconfig")
        import os
        import socket
        import ssl
        from urllib.parse import quote
        from redis.backoff import NoBackoff
        from redis.retry import Retry

        {{PythonLogin(target)}}
        account = quote(login["username"], safe="") + ":" + quote(login["password"], safe="")
        sentinels = [{{target.Sentinels(static at => Literal(HostAndPort(at)))}}]
        broker_url = ";".join(f"sentinel://{account}@{address}/0" for address in sentinels)
        broker_use_ssl = {{(target.Ports.PrefersTls ? CeleryTls : "False")}}
        broker_transport_options = {
            "master_name": {{Literal(target.View.MasterName)}},
            # A worker makes many connections, and each tries the first sentinel first. Raise this timeout for a distant cluster.
            "sentinel_kwargs": dict(login, socket_connect_timeout=0.25, socket_timeout=1, retry=Retry(NoBackoff(), 0)),
            "socket_connect_timeout": 1,
            "socket_timeout": 5,  # A worker blocks for 1 s.
            # A worker that waits for jobs ignores socket_timeout. These options of Linux have the same effect.
            "socket_keepalive": True,
            "socket_keepalive_options": {socket.TCP_KEEPIDLE: 2, socket.TCP_KEEPINTVL: 1, socket.TCP_USER_TIMEOUT: 5000},
        }
        broker_connection_max_retries = None
        """;

    public static string Ioredis(ClientTarget target) => $$"""
        const { Redis } = require("ioredis");
        {{NodeLogin(target)}}
        const client = new Redis({
        {{IoredisOptions(target)}}
          socketTimeout: 10000, // Keep blocking calls, such as BLPOP, shorter.
        });
        client.on("error", console.error);
        // A subscriber notices a silent machine only if it sends something. Each duplicate() that subscribes needs this too.
        setInterval(() => client.status === "ready" && client.ping().catch(console.error), 2000).unref();
        """;

    public static string BullMq(ClientTarget target) => $$"""
        {{NodeLogin(target)}}
        // For new Queue(name, { connection }) and new Worker(name, processor, { connection }).
        // With BullMQ 5, give each job a jobId: ioredis 5 can send a call twice, even after a planned restart.
        const connection = {
        {{IoredisOptions(target)}}
          socketTimeout: 15000, // A worker blocks for up to 10 s.
          maxRetriesPerRequest: null,
        };
        """;

    public static string NodeRedis(ClientTarget target) => $$"""
        const { createSentinel } = require("redis");
        {{NodeLogin(target)}}
        // socketTimeout also ends an idle connection, which pingInterval prevents.
        const options = socketTimeout => ({
          username, password, pingInterval: 1000,
          socket: { {{target.IfTls("tls: true, ca, ")}}connectTimeout: 1000, socketTimeout, reconnectStrategy: 500 },
        });
        const client = createSentinel({
          name: {{Literal(target.View.MasterName)}},
          sentinelRootNodes: [{{HostsAndPorts(target)}}],
          sentinelClientOptions: options(3000),
          nodeClientOptions: options(10000), // Keep blocking calls, such as BLPOP, shorter.
          scanInterval: 10000, // Commands wait during a scan, which a silent machine prolongs.
        });
        client.on("error", console.error);
        const connected = client.connect(); // Await it before the first command.
        """;

    public static string Sidekiq(ClientTarget target) => $$"""
        require "sidekiq"

        login = { username: {{Literal(target.User)}}, password: {{target.PasswordOr($"ENV.fetch(\"{PasswordVariable}\")")}} }
        sentinels = [{{HostsAndPorts(target)}}]
        connection = login.merge(
          url: {{Literal($"redis{target.IfTls("s")}://{target.View.MasterName}/0")}},
          sentinels: sentinels.map { |address| address.merge(login) },
          ssl: {{(target.Ports.PrefersTls ? $"true, ssl_params: {{ ca_file: {Literal(target.AuthorityFile)} }}" : "false")}},
          connect_timeout: 1,
          timeout: 5 # A worker blocks for 2 s.
        )
        # For the sentinels that the client discovers. Sidekiq 6 discovers none, and would log this password.
        connection.update(sentinel_username: login[:username], sentinel_password: login[:password]) if Sidekiq::VERSION.to_i >= 7
        Sidekiq.configure_client { |config| config.redis = connection }
        Sidekiq.configure_server { |config| config.redis = connection }
        """;

    public static string GoRedis(ClientTarget target) => $$"""
        package main

        import ({{target.IfTls("\n    \"crypto/tls\"\n    \"crypto/x509\"")}}
            "net"{{(GoNeedsOs(target) ? "\n    \"os\"" : "")}}
            "time"

            "github.com/redis/go-redis/v9"
        )

        func connect() (*redis.Client, error) {
            username, password := {{Literal(target.User)}}, {{target.PasswordOr($"os.Getenv(\"{PasswordVariable}\")")}}
            dialer := &net.Dialer{Timeout: time.Second}
            options := &redis.FailoverOptions{
                MasterName:       {{Literal(target.View.MasterName)}},
                SentinelAddrs:    []string{{{target.Sentinels(static at => Literal(HostAndPort(at)))}}},
                SentinelUsername: username,
                SentinelPassword: password,
                Username:         username,
                Password:         password,
                Dialer:           dialer.DialContext,
                DialTimeout:      10 * time.Second, // It includes the search for a sentinel.
                ReadTimeout:      3 * time.Second,  // The library extends it for a blocking call.
                MaxRetries:       -1,               // Retries would go to the same silent sentinel.
                DialerRetries:    1,
            }{{target.IfTls(GoTls(target))}}
            return redis.NewFailoverClient(options), nil
        }
        """.Replace("\n        ", "\n\t\t", StringComparison.Ordinal).Replace("\n    ", "\n\t", StringComparison.Ordinal);

    public static string StackExchange(ClientTarget target) => $$"""
        using StackExchange.Redis;

        var options = new ConfigurationOptions
        {
            // The library chooses one machine, and changes it sooner than it does with sentinels.
            EndPoints = { {{target.Machines(target.Ports.PreferredPort, static at => Literal(HostAndPort(at)))}} },
            TieBreaker = "",
            User = {{Literal(target.User)}},
            Password = {{target.PasswordOr($"Environment.GetEnvironmentVariable(\"{PasswordVariable}\")")}},
            Ssl = {{(target.Ports.PrefersTls ? "true" : "false")}},
            AbortOnConnectFail = false,
            ConnectTimeout = 2000,
            KeepAlive = 2,
            SyncTimeout = 2000, // The library makes no blocking calls, and leaves a silent machine after four times this.
            AsyncTimeout = 2000,
            // A subscriber has no call that could time out. This option of Linux, TCP_USER_TIMEOUT, frees it.
            BeforeSocketConnect = (_, _, socket) =>
            {
                if (OperatingSystem.IsLinux()) socket.SetRawSocketOption(6, 18, BitConverter.GetBytes(5000));
            },
        };{{target.IfTls($"\noptions.TrustIssuer({Literal(target.AuthorityFile)});")}}
        var connection = await ConnectionMultiplexer.ConnectAsync(options);
        // The library can skip a new choice if a machine fails while it is choosing one.
        connection.ConnectionFailed += (_, _) => Task.Run(async () =>
        {
            while (!await connection.ReconfigureAsync("failover")) await Task.Delay(100);
        });
        """;

    private static string CeleryTls => """{"ssl_cert_reqs": ssl.CERT_REQUIRED, "ssl_ca_certs": login["ssl_ca_certs"]}""";

    private static string PythonSentinel(ClientTarget target, string backoffs) => $"""
        import copy
        import os
        from redis import Sentinel
        from redis.backoff import {backoffs}
        from redis.retry import Retry

        # redis-py reorders its list of sentinels in place. Threads that do so at once can drop one for good.
        class SafeSentinel(Sentinel):
            def discover_master(self, service_name):
                own = copy.copy(self)
                own.sentinels = list(self.sentinels)
                address = Sentinel.discover_master(own, service_name)
                self.sentinels = own.sentinels
                return address

        {PythonLogin(target)}
        sentinel = SafeSentinel([{target.Sentinels(static at => $"({Literal(at.Host)}, {at.Port})")}],
                                sentinel_kwargs=dict(login, socket_timeout=1, retry=Retry(NoBackoff(), 0)))
        """;

    private static string PythonLogin(ClientTarget target) =>
        $"login = dict(username={Literal(target.User)}, password={target.PasswordOr($"os.environ[\"{PasswordVariable}\"]")}, "
        + $"socket_connect_timeout=1{target.IfTls($",\n             ssl=True, ssl_ca_certs={Literal(target.AuthorityFile)}")})";

    private static string NodeLogin(ClientTarget target) =>
        $"const username = {Literal(target.User)}, password = {target.PasswordOr($"process.env.{PasswordVariable}")};"
        + target.IfTls($"\nconst ca = require(\"node:fs\").readFileSync({Literal(target.AuthorityFile)});");

    private static string IoredisOptions(ClientTarget target) => $"""
          name: {Literal(target.View.MasterName)},
          sentinels: [{HostsAndPorts(target)}],
          username, password, sentinelUsername: username, sentinelPassword: password,
          connectTimeout: 1000, sentinelCommandTimeout: 1000,
          failoverDetector: false, // It can close ioredis 5 for good. With 6.2 or later, true leaves a silent machine sooner.
        """ + target.IfTls("\n  tls: { ca }, sentinelTLS: { ca }, enableTLSForSentinelMode: true,");

    private static string HostsAndPorts(ClientTarget target) =>
        target.Sentinels(static at => $"{{ host: {Literal(at.Host)}, port: {at.Port} }}");

    // Go refuses an import that is not used.
    private static bool GoNeedsOs(ClientTarget target) => target.Ports.PrefersTls || target.Password is null;

    private static string GoTls(ClientTarget target) => $$"""

            authority, err := os.ReadFile({{Literal(target.AuthorityFile)}})
            if err != nil {
                return nil, err
            }
            trust := &tls.Config{RootCAs: x509.NewCertPool()}
            trust.RootCAs.AppendCertsFromPEM(authority)
            options.Dialer = (&tls.Dialer{NetDialer: dialer, Config: trust}).DialContext
        """;
}
