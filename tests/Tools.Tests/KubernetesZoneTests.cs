using System;
using System.Collections.Generic;
using System.IO;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Threading.Tasks;
using Hexad.ClusterTool;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What kubernetes-zone makes of unusual responses. "make test-kubernetes" runs it against real API servers.</summary>
public sealed class KubernetesZoneTests : IDisposable
{
    private const string Before = "availability-zone before\n";
    private const string Slices = """{"items":[{"endpoints":null},{"endpoints":[{"targetRef":{"uid":"other"},"zone":"b"},{},""";

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-zone-").FullName;

    private string ZoneFile => Path.Combine(_folder, "zone.conf");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("200 OK", Slices + """{"targetRef":{"uid":"own"},"zone":"eu-1a"}]}]}""", "availability-zone eu-1a\n", "The zone is eu-1a")]
    [InlineData("200 OK", Slices + """{"targetRef":{"uid":"own"}}]}]}""", "", "has no label")]
    [InlineData("200 OK", Slices + """{"targetRef":{"uid":"own"},"zone":"a\nport 1"}]}]}""", Before, "no valid label")]
    [InlineData("200 OK", Slices + "{}]}]}", Before, "does not list the pod")]
    [InlineData("200 OK", Slices, Before, "keeps the zone")]
    [InlineData("200 OK", "[1]", Before, "keeps the zone")]
    [InlineData("403 Forbidden", "{}", Before, "403 (Forbidden)")]
    public async Task The_file_changes_only_if_the_zone_is_known(string status, string body, string expected, string line)
    {
        using X509Certificate2 certificate = CertificateFor(IPAddress.Loopback);
        (string logged, string request) = await Look(certificate, certificate, $"HTTP/1.0 {status}\r\n\r\n{body}");
        Assert.Contains(line, logged, StringComparison.Ordinal);
        Assert.Equal(expected, File.ReadAllText(ZoneFile));
        Assert.Matches(@"(?s)^GET /apis/\S+/namespace/endpointslices\?labelSelector=\S+%3Dhexad .*Authorization: Bearer token\n", request);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_server_of_another_authority_or_address_does_not_get_the_token(bool hasOtherAuthority)
    {
        using X509Certificate2 presented = CertificateFor(hasOtherAuthority ? IPAddress.Loopback : IPAddress.IPv6Loopback);
        using X509Certificate2 other = CertificateFor(IPAddress.Loopback);
        (string logged, string request) = await Look(presented, hasOtherAuthority ? other : presented, "");
        Assert.Contains("certificate", logged, StringComparison.Ordinal);
        Assert.Equal(("", Before), (request, File.ReadAllText(ZoneFile)));
    }

    private static X509Certificate2 CertificateFor(IPAddress address)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=api", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(address);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    // Returns the head of the request, or nothing if the client has refused the handshake.
    private static string Serve(TcpListener listener, X509Certificate2 certificate, string response)
    {
        using TcpClient client = listener.AcceptTcpClient();
        using var stream = new SslStream(client.GetStream());
        string request = "";
        try
        {
            stream.AuthenticateAsServer(certificate);
            using var reader = new StreamReader(stream, leaveOpen: true);
            while (reader.ReadLine() is { Length: > 0 } header) request += header + "\n";
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return request;
        }

        if (request.Length > 0) stream.Write(Encoding.UTF8.GetBytes(response));
        return request;
    }

    private async Task<(string Logged, string Request)> Look(X509Certificate2 presented, X509Certificate2 trusted, string response)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task<string> server = Task.Factory.StartNew(() => Serve(listener, presented, response), TaskCreationOptions.LongRunning);
        Dictionary<string, string> variables = new()
        {
            ["KUBERNETES_SERVICE_HOST"] = "127.0.0.1",
            ["KUBERNETES_SERVICE_PORT"] = $"{((IPEndPoint)listener.LocalEndpoint).Port}",
            ["POD_UID"] = "own",
        };
        foreach (string name in (string[])["token", "namespace"]) File.WriteAllText(Path.Combine(_folder, name), name);
        File.WriteAllText(Path.Combine(_folder, "ca.crt"), trusted.ExportCertificatePem());
        File.WriteAllText(ZoneFile, Before);

        string logged = new KubernetesZone(variables.GetValueOrDefault, _folder).Store("hexad", ZoneFile, TimeSpan.Zero);
        return (logged, await server.WaitAsync(TimeSpan.FromMinutes(1)));
    }
}
