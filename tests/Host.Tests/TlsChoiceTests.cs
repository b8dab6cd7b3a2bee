using System;
using System.IO;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

using Hexad.Options;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>Which certificate a connection gets, and from which files.</summary>
public sealed class TlsChoiceTests : TlsScene
{
    [Theory]
    [MemberData(nameof(Grounds))]
    public void Only_a_client_that_asks_for_a_name_of_the_second_certificate_gets_it(string ground)
    {
        using ScriptedNode node = Start(ground);
        (string certificate, string key) = Certificates.Issue("second", host: "*.shop.example");
        TlsSettings settings = Work(TlsClientAuth.No, host: "127.0.0.1").Settings;
        Assert.Null(Submit(node, settings with { SniCertificateFile = certificate, SniKeyFile = key }).Error);
        Assert.Contains("CN=second", SubjectFor("second.example"));
        Assert.Contains("CN=second", SubjectFor("DB.shop.example"));
        Assert.Contains("CN=server", SubjectFor("127.0.0.1"));
        Assert.Contains("CN=server", SubjectFor(null));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void The_metrics_port_speaks_with_and_without_TLS_and_asks_for_no_certificate(string ground)
    {
        using var node = new ScriptedNode(ground, null, maxClients: 0, new Listener { Kind = LinkKind.Web, At = new("127.0.0.1", Port) });
        node.OnReceived = static (self, link, _) =>
        {
            link.Output.Write(link.UsesTls ? "s"u8 : "p"u8);
            self.Send(link);
        };
        node.Start();
        LoadCertificates(node, TlsClientAuth.Yes);
        using SslStream secure = Connect();
        using var plain = new TcpClient("127.0.0.1", Port) { ReceiveTimeout = 60_000 };
        for (int request = 0; request < 2; request++)
        {
            secure.Write("G"u8);
            plain.GetStream().Write("G"u8);
            Assert.Equal('s', secure.ReadByte());
            Assert.Equal('p', plain.GetStream().ReadByte());
        }
    }

    [Theory]
    [InlineData("\r", "utf-8")]
    [InlineData("\r\n", "utf-16")]
    [InlineData("\r\r\n", "utf-8")]
    [InlineData("\n\n", "ascii")]
    [InlineData("\n    ", "ascii")]
    [InlineData(" ", "ascii")]
    [InlineData("", "ascii")]
    public void Files_load_with_any_line_end_and_encoding(string lineEnd, string encoding)
    {
        using ScriptedNode node = Start("portable");
        TlsSettings settings = Work(TlsClientAuth.No).Settings with { AuthorityFile = Certificates.Authority + ".copy" };
        File.Copy(Certificates.Authority, settings.AuthorityFile);
        foreach (string file in (string[])[settings.CertificateFile!, settings.KeyFile!, settings.AuthorityFile])
            File.WriteAllText(file, File.ReadAllText(file).ReplaceLineEndings(lineEnd), Encoding.GetEncoding(encoding));
        TlsWork work = Submit(node, settings);
        Assert.Null(work.Error);
        Assert.NotNull(work.Authority);
        Assert.Contains("CN=server", SubjectFor(null));
    }

    [Theory]
    [InlineData("\n", "", "utf-16", "has zero bytes")]
    [InlineData("\n\u00A0", "\n", "utf-8", "no-break space")]
    [InlineData("\n", "", "utf-8", "no line break between two blocks")]
    public void A_file_that_only_looks_right_is_refused_with_the_cause(string lineEnd, string between, string encoding, string cause)
    {
        using ScriptedNode node = Start("portable");
        TlsSettings settings = Work(TlsClientAuth.No).Settings;
        string block = File.ReadAllText(settings.CertificateFile!).Trim().ReplaceLineEndings(lineEnd);
        File.WriteAllBytes(settings.CertificateFile!, Encoding.GetEncoding(encoding).GetBytes(block + between + block));
        Assert.Contains(cause, Submit(node, settings).Error);
        Assert.Contains("CN=server", SubjectFor(null));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_key_that_does_not_match_leaves_the_old_certificate_in_use(bool hasOtherAlgorithm)
    {
        using ScriptedNode node = Start("portable");
        using AsymmetricAlgorithm key = hasOtherAlgorithm ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP256);
        TlsSettings settings = Work(TlsClientAuth.No).Settings;
        File.WriteAllText(settings.KeyFile!, key.ExportPkcs8PrivateKeyPem());
        Assert.Contains("private key", Submit(node, settings).Error);
        Assert.Contains("CN=server", SubjectFor(null));
    }

    private static TlsWork Submit(ScriptedNode node, TlsSettings settings)
    {
        var work = new TlsWork { Worker = Worker.State, Settings = settings };
        node.Do(self => self.Host.Submit(work));
        Assert.Equal("done", NextOpened(node));
        return work;
    }

    private string SubjectFor(string? name)
    {
        SslClientAuthenticationOptions options = Options(null);
        options.TargetHost = name ?? options.TargetHost;
        using SslStream client = Connect(options);
        return client.RemoteCertificate!.Subject;
    }
}
