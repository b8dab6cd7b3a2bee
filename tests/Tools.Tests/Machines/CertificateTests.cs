using System;
using System.IO;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A machine's certificate over the years, and the check of the operator's own.</summary>
public sealed class CertificateTests : IDisposable
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly MachineDirectory _machine = new(Directory.CreateTempSubdirectory("hexad-certificates-").FullName)
    {
        Settings = new MachineSettings { Cluster = "c", Address = "192.0.2.1", HostNames = ["*.shop.example", "2001:DB8::1"] },
    };

    public CertificateTests()
    {
        Directory.CreateDirectory(_machine.SecretsFolder);
        _machine.WriteSecret(MachineSecrets.Authority, CertificateAuthority.Create(Start).Pem);
        _machine.Certificates.Renew(Start);
    }

    private TlsFiles Files => _machine.Certificates.NodeFiles;

    public void Dispose() => Directory.Delete(_machine.Root, recursive: true);

    [Theory]
    [InlineData("sslserver", "-verify_ip", "192.0.2.1")]
    [InlineData("sslserver", "-verify_ip", "2001:db8::1")]
    [InlineData("sslclient", "-verify_hostname", "db.shop.example")]
    public void The_strict_mode_of_OpenSSL_accepts_it(string purpose, string check, string name)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/openssl"), "There is no openssl here");
        Outcome outcome = Shell.Run("/usr/bin/openssl", ["verify", "-x509_strict", "-attime", $"{Start.ToUnixTimeSeconds()}",
            "-purpose", purpose, check, name, "-CAfile", Files.AuthorityFile, Files.CertificateFile]);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }

    [Fact]
    public void A_host_name_with_a_byte_that_is_not_UTF8_is_no_name() => Assert.False(CertificateAuthority.IsName("db\udcce.example"));

    [Fact]
    public void It_is_renewed_early_and_after_a_long_stop_and_after_a_jump_of_the_clock()
    {
        foreach ((int day, bool isDue) in ((int, bool)[])[(100, false), (130, true), (131, false), (3000, true), (132, true)])
        {
            Assert.Equal(isDue, _machine.Certificates.Renew(Start.AddDays(day)));
            Assert.Null(Files.WhyUnfit(["192.0.2.1", "db.shop.example"], Start.AddDays(day)));
        }
    }

    [Theory]
    [InlineData("-----BEGIN CERTIFICATE")]
    [InlineData("-----END PRIVATE KEY")]
    public void A_damaged_one_is_replaced(string end)
    {
        File.WriteAllText(Files.CertificateFile, File.ReadAllText(Files.CertificateFile).Split(end)[0]);
        Assert.True(_machine.Certificates.Renew(Start));
        Assert.Null(Files.WhyUnfit(["192.0.2.1"], Start));
    }

    [Fact]
    public void What_clients_or_nodes_would_refuse_is_named()
    {
        string other = _machine.PathOf("other.pem");
        File.WriteAllText(other, CertificateAuthority.Create(Start).Pem);
        Assert.Contains("lacks the alternative name 192.0.2.2", Files.WhyUnfit(["192.0.2.2"], Start));
        Assert.Contains("but the clock shows", Files.WhyUnfit([], Start.AddYears(2)));
        Assert.Contains("does not lead to a root", (Files with { AuthorityFile = other }).WhyUnfit([], Start));
        Assert.Contains("does not match", (Files with { KeyFile = other }).WhyUnfit([], Start));
        Assert.Contains("absent", (Files with { CertificateFile = _machine.PathOf("absent") }).WhyUnfit([], Start));
    }
}
