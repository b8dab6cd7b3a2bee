using System;
using System.Buffers.Text;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Text;
using System.Text.Json;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Dashboard;

/// <summary>
/// The key browser in a cluster with TLS. The default user, <c>masteruser</c> and the user that the certificate of the nodes names may all
/// read every key, so a question with the rights of any of them would show more than the viewer may see.
/// </summary>
public sealed class KeyBrowserTlsTests : IDisposable
{
    private const int Count = 3;
    private const string Viewer = "viewer:pw", Shown = "shop:{c}", Hidden = "secret:{c}";

    private readonly Certificates _certificates = new();
    private readonly ProcessCluster _cluster = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int _firstPort = FreePorts.Take(2 * Count + 1);

    private int PagePort => _firstPort + 2 * Count;

    public void Dispose()
    {
        _http.Dispose();
        _cluster.Dispose();
        _certificates.Dispose();
    }

    [Fact]
    public void Another_node_is_asked_with_the_rights_of_the_viewer()
    {
        ServerProcess other = Start();
        string id = Call(other, "CLUSTER", "MYID");
        string keys = $"/keys.json?node={id}";
        string Value(string key) => $"/value.json?node={id}&key={Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key))}";
        Assert.Equal("OK", Call(other, "MSET", Shown, "apples", Hidden, "42"));

        // The viewer is unknown there. The failed login has come over TLS, where the connection had the rights of the certificate.
        Assert.StartsWith("403 invalid username-password", Get(keys, Viewer), StringComparison.Ordinal);
        Assert.Matches($@"laddr=127\.0\.0\.1:{other.Port + Count} .* user=server ", Call(other, "ACL", "LOG"));

        Assert.Equal("OK", Call(other, "ACL", "SETUSER", "viewer", "on", ">pw", "+cluster|report", "+@read", "~shop:*"));
        Assert.Equal([Hidden, Shown], NamesIn(Get(keys, "node:secret")));
        Assert.Equal([Shown], NamesIn(Get(keys, Viewer)));
        Assert.Contains("\"text\":\"apples\"", Get(Value(Shown), Viewer), StringComparison.Ordinal);
        Assert.StartsWith("404 ", Get(Value(Hidden), Viewer), StringComparison.Ordinal);

        // A viewer without a password must not get in on the certificate of the node.
        Assert.Equal([Hidden, Shown], NamesIn(Get(keys, null)));
        Assert.Equal("OK", Call(other, "CONFIG", "SET", "port", "0"));
        Assert.StartsWith("403 The clients of the node need a certificate", Get(keys, null), StringComparison.Ordinal);
        Assert.Equal([Shown], NamesIn(Get(keys, Viewer)));
    }

    private static string Call(ServerProcess node, params string[] words) =>
        Shell.Run(SourceTree.Hexad, ["cli", "-p", $"{node.Port}", .. words]).Output.TrimEnd();

    private static string[] NamesIn(string response)
    {
        Assert.StartsWith("200 ", response, StringComparison.Ordinal);
        JsonElement step = JsonElement.Parse(response[4..]);
        return [.. step.GetProperty("keys").EnumerateArray().Select(static key => $"{key.GetProperty("name")}").Order()];
    }

    /// <summary>Starts three primaries, of which the first shows the page; returns the one that has the slot of the keys.</summary>
    private ServerProcess Start()
    {
        string[] page =
        [
            "--metrics-port", $"{PagePort}", "--dashboard-key-browser", "yes",
            "--user", "viewer", "on", ">pw", "+cluster|report", "+@read", "~*",
        ];
        for (int i = 0; i < Count; i++)
        {
            string[] program =
            [
                SourceTree.Hexad, "server", "--tls-port", $"{_firstPort + Count + i}", "--tls-cluster", "yes",
                .. _certificates.ServerOptions, "--tls-auth-clients-user", "CN", "--user", "server", "on", "~*", "+@all",
                "--user", "node", "on", ">secret", "~*", "+@all", "--masteruser", "node", "--masterauth", "secret", .. i == 0 ? page : [],
            ];
            _cluster.Add(program, "127.0.0.1", _firstPort + i, nodeTimeoutMs: 60_000);
        }

        _cluster.Start();
        _cluster.Create([SourceTree.Hexad, "cli"], Count, replicas: 0);
        _cluster.AwaitHealth();
        return _cluster.Nodes[1];
    }

    /// <summary>The status and the body. A node that has not answered in time is asked again.</summary>
    private string Get(string target, string? login)
    {
        string answer = "";
        Patience.Until(() =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{PagePort}{target}");
            request.Headers.Add("X-Requested-With", "test");
            if (login is not null)
                request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
            using HttpResponseMessage response = _http.Send(request);
            using var body = new StreamReader(response.Content.ReadAsStream());
            answer = $"{(int)response.StatusCode} {body.ReadToEnd()}";
            return !answer.Contains("does not answer", StringComparison.Ordinal);
        }, "the other node answers");
        return answer;
    }
}
