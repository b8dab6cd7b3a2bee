using System;
using System.Collections.Generic;
using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.ClusterTool;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What kubernetes-zone makes of unusual responses. "make test-kubernetes" runs it against real API servers.</summary>
public sealed class KubernetesZoneTests : IDisposable
{
    private const string Before = "availability-zone before\n";
    private const string Slices = """{"items":[{"endpoints":null},{"endpoints":[{"targetRef":{"uid":"other"},"zone":"b"},{},""";

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-zone-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("200 OK", Slices + """{"targetRef":{"uid":"own"},"zone":"eu-1a"}]}]}""", "availability-zone eu-1a\n", "The zone is eu-1a")]
    [InlineData("200 OK", Slices + """{"targetRef":{"uid":"own"}}]}]}""", "", "has no label")]
    [InlineData("200 OK", Slices + """{"targetRef":{"uid":"own"},"zone":"a\nport 1"}]}]}""", Before, "no valid label")]
    [InlineData("200 OK", Slices + "{}]}]}", Before, "does not list the pod")]
    [InlineData("200 OK", Slices, Before, "keeps the zone")]
    [InlineData("200 OK", "[1]", Before, "keeps the zone")]
    [InlineData("403 Forbidden", "{}", Before, "403 Forbidden")]
    public void The_file_changes_only_if_the_zone_is_known(string status, string body, string expected, string line)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var server = new Thread(() =>
        {
            using TcpClient client = listener.AcceptTcpClient();
            using var request = new StreamReader(client.GetStream());
            string? header;
            do header = request.ReadLine();
            while (header is { Length: > 0 });
            client.GetStream().Write(Encoding.UTF8.GetBytes($"HTTP/1.0 {status}\r\n\r\n{body}"));
        });
        server.Start();
        Dictionary<string, string> variables = new()
        {
            ["KUBERNETES_SERVICE_HOST"] = "127.0.0.1",
            ["KUBERNETES_SERVICE_PORT"] = $"{((IPEndPoint)listener.LocalEndpoint).Port}",
            ["POD_UID"] = "own",
        };
        string file = Path.Combine(_folder, "zone.conf");
        foreach (string name in (string[])["token", "namespace"]) File.WriteAllText(Path.Combine(_folder, name), name);
        File.WriteAllText(file, Before);

        var lookup = new KubernetesZone(variables.GetValueOrDefault, _folder, new ConnectOptions());
        Assert.Contains(line, lookup.Store("hexad", file, TimeSpan.Zero), StringComparison.Ordinal);
        Assert.Equal(expected, File.ReadAllText(file));
        server.Join();
    }
}
