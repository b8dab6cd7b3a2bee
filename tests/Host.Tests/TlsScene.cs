using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Host.Loop;
using Hexad.Options;
using Hexad.Processes;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>A node with TLS on the real loop, and clients that use the TLS of .NET.</summary>
public abstract class TlsScene : IDisposable
{
    private protected int Port { get; } = FreePorts.Take(2);
    private protected Certificates Certificates { get; } = new();

    // .NET keeps one session for each name in the whole process, and other tests run meanwhile.
    private string ServerName { get; } = $"server-{Guid.NewGuid():N}";

    public static TheoryData<string> Grounds => ScriptedNode.GroundsOfClients;

    public void Dispose()
    {
        Certificates.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected ScriptedNode Start(string ground, Action<ScriptedNode>? script = null,
        TlsClientAuth authentication = TlsClientAuth.Optional, TimeProvider? clock = null)
    {
        var node = new ScriptedNode(ground, clock, maxClients: 0,
            new Listener { Kind = LinkKind.Client, At = new Endpoint("127.0.0.1", Port), UsesTls = true });
        script?.Invoke(node);
        node.Start();
        LoadCertificates(node, authentication);
        return node;
    }

    /// <summary>The next note that is not about the end of an earlier connection.</summary>
    private protected static string NextOpened(ScriptedNode node)
    {
        string note = node.Next();
        while (note.StartsWith("closed", StringComparison.Ordinal)) note = node.Next();
        return note;
    }

    private protected void LoadCertificates(ScriptedNode node, TlsClientAuth authentication)
    {
        TlsWork work = Work(authentication);
        node.Do(n => n.Host.Submit(work));
        Assert.Equal("done", NextOpened(node));
        Assert.Null(work.Error);
    }

    private protected TlsWork Work(TlsClientAuth authentication, string? host = null)
    {
        (string certificate, string key) = Certificates.Issue(ServerName, commonName: "server", host: host);
        return new TlsWork
        {
            Worker = Worker.State,
            Settings = new TlsSettings
            {
                CertificateFile = certificate,
                KeyFile = key,
                AuthorityFile = Certificates.Authority,
                ClientAuthentication = authentication,
                AllowsResumption = true,
                SessionCacheEntries = 100,
                SessionSeconds = 300,
            },
        };
    }

    private protected static Link Outgoing(ScriptedNode node, int port, int timeoutMs = 20_000) =>
        new(LinkKind.BusOutbound, node.Pool) { Remote = new Endpoint("127.0.0.1", port), UsesTls = true, ConnectTimeoutMs = timeoutMs };

    private protected static X509Certificate2 Load((string Certificate, string Key) files) =>
        X509Certificate2.CreateFromPemFile(files.Certificate, files.Key);

    private protected SslClientAuthenticationOptions Options(X509Certificate2? certificate) => new()
    {
        TargetHost = ServerName + ".example",
        ClientCertificates = certificate is null ? null : [certificate],
        CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(Certificates.Authority) },
            RevocationMode = X509RevocationMode.NoCheck,
        },
    };

    private protected SslStream Connect(SslClientAuthenticationOptions? options = null, Action<Socket>? afterHello = null)
    {
        var stream = new SslStream(new LateConnection(Port, afterHello));
        try
        {
            stream.AuthenticateAsClient(options ?? Options(null));
            return stream;
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }

    private protected static byte[] Read(SslStream stream, int count)
    {
        var bytes = new byte[count];
        stream.ReadExactly(bytes);
        return bytes;
    }

    /// <summary>The first bytes of a client's handshake.</summary>
    private protected byte[] Hello()
    {
        var written = new RecordedStream();
        using var stream = new SslStream(written);
        Assert.ThrowsAny<Exception>(() => stream.AuthenticateAsClient(Options(null)));
        return written.ToArray();
    }

    /// <summary>Keeps what is written, and is at its end for readers.</summary>
    private sealed class RecordedStream : MemoryStream
    {
        public override int Read(byte[] buffer, int offset, int count) => 0;

        public override int Read(Span<byte> buffer) => 0;
    }
}
