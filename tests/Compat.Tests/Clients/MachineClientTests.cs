using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using System.Threading.Tasks;
using Hexad.Processes;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Compat.Tests.Clients;

/// <summary>Client libraries connect with what <c>hexad create</c> prints, and verify the certificate with its name.</summary>
public sealed class MachineClientTests : IDisposable
{
    private const string Ioredis = """
        const [, url, ca, folder] = process.argv;
        const { Redis } = require(folder + '/node_modules/ioredis');
        const redis = new Redis(url, { tls: { ca: require('fs').readFileSync(ca) }, retryStrategy: null });
        redis.incr('count').then(() => redis.quit());
        """;

    // Python sets this flag by itself from version 3.13 on.
    private const string RedisPy = """
        import redis, ssl, sys
        redis.from_url(sys.argv[1], ssl_ca_certs=sys.argv[2], ssl_check_hostname=True,
                       ssl_include_verify_flags=[ssl.VERIFY_X509_STRICT]).incr('count')
        """;

    private static readonly string Python = SourceTree.PathTo(".servers/python-queues/bin/python");

    private readonly string _root = Directory.CreateTempSubdirectory("hexad-machines-").FullName;
    private readonly List<Process> _services = [];

    public void Dispose()
    {
        foreach (Process service in _services)
        {
            service.Kill(entireProcessTree: true);
            service.WaitForExit();
            service.Dispose();
        }

        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    [Trait("length", "long")]
    public async Task Three_libraries_verify_the_certificates_of_the_first_authority_and_of_its_successor()
    {
        Assert.SkipUnless(File.Exists(Python) && Directory.Exists(Path.Combine(IoredisClient.Folder, "node_modules", "ioredis")),
            "redis-py or ioredis is not installed (run scripts/prepare test, with micromamba)");
        string report = SetUp(1, "create", "--sharded", "--replicas", "1", "--port", $"{FreePorts.Take(4)}");
        string password = File.ReadAllText($"{_root}/1/secrets/password").Trim();
        string url = Regex.Match(report, @"rediss://\S+").Value.Replace("PASSWORD", password);
        string token = Hexad(1, "token").Trim(), first = $"{_root}/first.crt", both = $"{_root}/both.crt";
        SetUp(2, "join", token);
        SetUp(3, "join", token);
        File.Copy($"{_root}/1/ca.crt", first);
        Assert.Equal(3, await CountWithEach(url, first));

        Hexad(2, "rotate", "authority");
        File.Copy($"{_root}/1/ca.crt", both);
        Assert.Equal(6, await CountWithEach(url, both));
        Hexad(3, "rotate", "authority", "--finish");
        Assert.Equal(9, await CountWithEach(url, both));
        Assert.Contains("CERTIFICATE_VERIFY_FAILED", Shell.Run(Python, ["-c", RedisPy, url, first]).Error);
    }

    private static async Task<long> CountWithEach(string url, string authorities)
    {
        Succeed("node", "-e", Ioredis, url, authorities, IoredisClient.Folder);
        Succeed(Python, "-c", RedisPy, url, authorities);
        var uri = new Uri(url);
        var options = ConfigurationOptions.Parse($"{uri.Authority},ssl=true,password={uri.UserInfo.Split(':')[1]},connectTimeout=60000");
        // TrustIssuer reads only the first certificate of a file.
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(authorities);
        if (policy.CustomTrustStore.Count == 1) options.TrustIssuer(authorities);
        else options.SslClientAuthenticationOptions = host => new() { TargetHost = host, CertificateChainPolicy = policy };
        await using ConnectionMultiplexer client = await ConnectionMultiplexer.ConnectAsync(options);
        return await client.GetDatabase().StringIncrementAsync("count");
    }

    private static string Succeed(string program, params string[] arguments)
    {
        Outcome outcome = Shell.Run(program, arguments, limitMs: 120_000);
        Assert.True(outcome.Code == 0, $"{outcome}");
        return outcome.Output;
    }

    private string Hexad(int machine, params string[] words) => Succeed(SourceTree.Hexad, [.. words, "--dir", $"{_root}/{machine}"]);

    // The metrics ports are not reserved, so the machines have addresses that no other test uses.
    private string SetUp(int machine, params string[] words)
    {
        try
        {
            return Hexad(machine, [.. words, "--address", $"127.83.0.{machine}"]);
        }
        finally
        {
            string pid = $"{_root}/{machine}/pid";
            if (File.Exists(pid)) _services.Add(Process.GetProcessById(int.Parse(File.ReadAllText(pid), CultureInfo.InvariantCulture)));
        }
    }
}
