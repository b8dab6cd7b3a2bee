using System;
using System.Security.Cryptography;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The operator's certificates on simulated machines.</summary>
public sealed class OwnCertificateTests
{
    private const string Address = "10.1.0.1", Name = "db.example", Given = "--cert /crt --key /key";
    private const string Small = "--nodes 1 --no-spares";

    [Theory]
    [InlineData("key", "does not match")]
    [InlineData("expired", "but the clock shows")]
    [InlineData("early", "but the clock shows")]
    [InlineData("name", "lacks the alternative name")]
    [InlineData("usage", "serverAuth")]
    [InlineData("stranger", "does not lead to a root")]
    [InlineData("empty", "has no certificate")]
    [InlineData("cut", "is cut off")]
    [InlineData("chain", "damaged certificate")]
    public void An_unfit_renewal_leaves_the_old_certificate_in_use_also_after_a_restart(string fault, string reason) => Play(machines =>
    {
        (OutsideAuthority authority, IssuedCertificate first) = Found(machines);
        IssuedCertificate good = authority.Issue(Address);
        Overwrite(machines, fault switch
        {
            "key" => good with { Key = first.Key },
            "expired" => authority.Issue(Address, daysLeft: -1),
            "early" => authority.Issue(Address, daysLeft: 91),
            "name" => authority.Issue(Name),
            "usage" => authority.Issue(Address, usages: OutsideAuthority.ClientAuth),
            "stranger" => new OutsideAuthority().Issue(Address),
            "empty" => good with { Certificate = "" },
            "cut" => good with { Certificate = good.Certificate + first.Certificate[..200] },
            _ => good with { Certificate = good.Certificate + first.Certificate.Insert(100, "?") },
        });
        machines.Reboot(1);
        machines.Type(1, "service start");
        AwaitField(machines, "tls_renewal_refused", "1");
        AwaitField(machines, "tls_server_cert_serial", first.Serial);
        Assert.Contains(reason, machines.Type(1, "certificate", exitCode: 1));

        Overwrite(machines, good);
        AwaitField(machines, "tls_server_cert_serial", good.Serial);
        AwaitField(machines, "tls_renewal_refused", null);
    });

    [Fact]
    public void A_key_works_once_its_passphrase_is_removed() => Play(static machines =>
    {
        IssuedCertificate renewed = Found(machines).Authority.Issue(Address);
        using var key = ECDsa.Create();
        key.ImportFromPem(renewed.Key);
        var cipher = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, iterationCount: 1);
        Overwrite(machines, renewed with { Key = key.ExportEncryptedPkcs8PrivateKeyPem("words", cipher) });
        AwaitField(machines, "tls_renewal_refused", "1");
        Assert.Contains("passphrase", machines.Type(1, "certificate", exitCode: 1));
        Overwrite(machines, renewed with { Key = key.ExportPkcs8PrivateKeyPem() });
        AwaitField(machines, "tls_server_cert_serial", renewed.Serial);
    });

    [Fact]
    public void Nodes_call_each_other_with_the_certificate_of_the_cluster_once_a_renewal_lacks_clientAuth() => Play(static machines =>
    {
        const string Query = "cli -p 6380 config get tls-client-cert-file";
        IssuedCertificate renewed = Found(machines).Authority.Issue(Address);
        Assert.DoesNotContain("machine.pem", machines.Type(1, Query));
        Overwrite(machines, renewed);
        AwaitField(machines, "tls_server_cert_serial", renewed.Serial);
        Assert.Contains("machine.pem", machines.Type(1, Query));
    });

    [Fact]
    public void A_machine_of_the_last_release_starts_and_renews_with_files_that_fail_the_check() => Play(static machines =>
    {
        OutsideAuthority authority = Found(machines).Authority;
        IssuedCertificate nameless = authority.Issue(Name), renewed = authority.Issue(Name);
        machines.Type(1, "service stop");
        On(machines, 1, static () => new MachineDirectory(Root).Certificates.Own.Remove());
        Overwrite(machines, nameless);
        On(machines, 1, () => Files.WriteAllText($"{Root}/secrets/own-ca.crt", authority.Root.Pem));
        machines.Type(1, "service start");
        AwaitField(machines, "tls_server_cert_serial", nameless.Serial);
        Assert.DoesNotContain("KEY", Read(machines, "ca.crt"));
        Overwrite(machines, renewed);
        AwaitField(machines, "tls_server_cert_serial", renewed.Serial);
    });

    [Fact]
    public void An_edit_of_the_authorities_counts_only_if_the_certificate_stays_trusted() => Play(static machines =>
    {
        string old = Found(machines).Authority.Root.CertificatePem, added = new OutsideAuthority().Root.CertificatePem;
        Assert.DoesNotContain("KEY", Read(machines, "ca.crt") + Read(machines, "secrets/own-ca.crt"));
        On(machines, 1, () => Files.WriteAllText($"{Root}/secrets/own-ca.crt", added));
        AwaitField(machines, "tls_renewal_refused", "1");
        Assert.StartsWith(old, Read(machines, "ca.crt"));
        On(machines, 1, () => Files.WriteAllText($"{Root}/secrets/own-ca.crt", old + added));
        AwaitField(machines, "tls_renewal_refused", null);
        Assert.StartsWith(old + added, Read(machines, "ca.crt"));
    });

    [Theory]
    [InlineData("/tmp/a.crt", "/tmp/")]
    [InlineData("/home/a/a.key", "/home/")]
    [InlineData("/homes/a.key", null)]
    public void The_service_cannot_follow_files_that_its_unit_hides(string file, string? folder) =>
        Assert.Equal(folder, ServiceUser.HiddenFolderOf(file));

    [Fact]
    [Trait("length", "long")]
    public void A_running_cluster_follows_a_public_certificate_and_reports_what_is_wrong_with_it() => Play(static machines =>
    {
        machines.Form();
        var authority = new OutsideAuthority();
        IssuedCertificate first = authority.Issue(Name), overdue = authority.Issue(Name, daysLeft: 13);
        foreach (int number in (int[])[1, 2, 3])
        {
            Provide(machines, number, authority, first);
            machines.Type(number, $"certificate {Given} --cacert /ca --follow-cert");
            AwaitField(machines, "tls_sni_cert_serial", first.Serial);
            if (number == 1) Assert.Contains("is missing on", machines.Type(2, "status", exitCode: 1));
        }

        machines.Type(2, "status --wait");
        Assert.DoesNotContain(authority.Root.CertificatePem, Read(machines, "ca.crt"));
        Provide(machines, 1, authority, authority.Issue("other.example"));
        Assert.Contains($"lacks the alternative name {Name}", machines.Type(2, "status", exitCode: 1));
        Provide(machines, 1, authority, overdue);
        AwaitField(machines, "tls_sni_cert_serial", overdue.Serial);
        Assert.Contains("expires in", machines.Type(2, "status", exitCode: 1));
        foreach (int number in (int[])[1, 2, 3]) machines.Type(number, "certificate remove");
        machines.Type(2, "status --wait");
    });

    [Fact]
    public void A_public_certificate_that_is_damaged_in_all_copies_stops_no_node() => Play(static machines =>
    {
        var authority = new OutsideAuthority();
        machines.Type(1, $"create --sharded --replicas 1 {Small}");
        Provide(machines, 1, authority, authority.Issue(Name));
        machines.Type(1, $"certificate {Given} --cacert /ca");
        Assert.Equal(Name, $"{VerbDocument.Of(machines, 1, "certificate").One("certificate")["names"]![0]}");
        machines.Type(1, "service stop");
        foreach (string file in (string[])["own.pem", "own.crt"]) On(machines, 1, () => Files.WriteAllText($"{Root}/{file}", "?"));
        machines.Type(1, "service start");
        AwaitField(machines, "tls_renewal_refused", "1");
    });

    [Fact]
    public void Only_the_layout_of_certbot_gets_a_hook() => Play(static _ =>
    {
        Files.CreateFolder("/acme/renewal-hooks/deploy");
        static string? HookFor(string file) => CertbotHook.FileFor(new CertificateSource(RenewalWay.ByHook, file, file));
        Assert.Equal("/acme/renewal-hooks/deploy/hexad", HookFor("/acme/live/db/fullchain.pem"));
        Assert.Null(HookFor("/acme/archive/db/fullchain1.pem"));
        Assert.Null(HookFor("/other/live/db/fullchain.pem"));
        Assert.Null(HookFor("/fullchain.pem"));
    });

    private static (OutsideAuthority Authority, IssuedCertificate First) Found(SimulatedMachines machines)
    {
        var authority = new OutsideAuthority();
        IssuedCertificate first = authority.Issue(Address, usages: [OutsideAuthority.ServerAuth, OutsideAuthority.ClientAuth]);
        Provide(machines, 1, authority, first);
        machines.Type(1, $"create --sharded --replicas 1 {Small} {Given} --cacert /ca");
        return (authority, first);
    }

    private static void Provide(SimulatedMachines machines, int number, OutsideAuthority authority, IssuedCertificate issued) =>
        On(machines, number, () =>
        {
            Files.WriteAllText("/ca", authority.Root.Pem.ReplaceLineEndings("\r"));
            Files.WriteAllBytes("/crt", Encoding.Unicode.GetBytes("\uFEFF" + issued.Certificate));
            Files.WriteAllText("/key", issued.Key.ReplaceLineEndings("\r\n"));
        });

    private static void Overwrite(SimulatedMachines machines, IssuedCertificate issued) => On(machines, 1, () =>
    {
        MachineDirectory.Write($"{Root}/own.crt", issued.Certificate);
        MachineDirectory.Write($"{Root}/own.key", issued.Key);
    });

    private static string Read(SimulatedMachines machines, string file) =>
        Encoding.UTF8.GetString(machines[1].Disk.Peek($"{Root}/{file}")!);

    private static void AwaitField(SimulatedMachines machines, string field, string? expected)
    {
        string? Current() => InfoText.Field(machines.Type(1, "cli -p 6380 info tls") + "\r\n", field);
        for (int second = 0; second < 10 && Current() != expected; second++) Ambient.Sleep(1000);
        Assert.Equal(expected, Current());
    }

    private static void On(SimulatedMachines machines, int number, Action action)
    {
        var program = new VirtualTool(machines.World, _ =>
        {
            action();
            return 0;
        });
        program.Machine = machines[number];
        AssertExit(0, program);
    }
}
