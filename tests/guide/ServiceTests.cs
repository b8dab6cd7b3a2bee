using System;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The commands of the Debian package's unit, without systemd.</summary>
public sealed class ServiceTests
{
    [Theory]
    [InlineData("", true)]
    [InlineData("machine.conf", true)]
    [InlineData("machine.conf retired", true)]
    [InlineData("retired", false)]
    public void A_machine_that_has_left_its_cluster_does_not_start_as_a_single_server(string files, bool starts)
    {
        string folder = Directory.CreateTempSubdirectory("hexad-unit-").FullName;
        foreach (string file in files.Split(' ', StringSplitOptions.RemoveEmptyEntries)) File.WriteAllText(Path.Combine(folder, file), "");
        string condition = Command("ExecCondition").Replace("/var/lib/hexad/machine", folder, StringComparison.Ordinal);
        Outcome outcome = Shell.Run("/bin/sh", ["-c", condition]);
        Directory.Delete(folder, recursive: true);
        Assert.Equal(starts ? 0 : 1, outcome.Code);
    }

    [Fact]
    public void A_reload_makes_the_server_use_a_renewed_certificate()
    {
        using var certificates = new Certificates();
        (string certificate, string key) = certificates.Issue("old");
        int port = FreePorts.Take(2);
        using var server = ServerProcess.At([SourceTree.Hexad, "server"], Path.Combine(certificates.Folder, "node"), "127.0.0.1", port,
            "--tls-port", $"{port + 1}", "--tls-cert-file", certificate, "--tls-key-file", key, "--tls-auth-clients", "no");
        server.Start();
        string pid = "";
        Patience.Until(() => (pid = server.Field("process_id", "INFO", "server")).Length > 0, "the server answers");
        Assert.Matches("CN ?= ?old", Subject());

        (string renewed, string renewedKey) = certificates.Issue("new");
        File.Copy(renewed, certificate, overwrite: true);
        File.Copy(renewedKey, key, overwrite: true);
        string reload = Command("ExecReload");
        Assert.Equal(0, Shell.Run("/bin/sh", ["-c", reload.Replace("${MAINPID}", pid, StringComparison.Ordinal)]).Code);
        Patience.Until(() => server.Log.Contains("TLS certificates are reloaded"), "it has reloaded", explanation: () => server.Log);
        Assert.Matches("CN ?= ?new", Subject());

        string Subject() => Shell.Run("openssl", ["s_client", "-connect", $"127.0.0.1:{port + 1}"]).Output;
    }

    private static string Command(string name) => File.ReadLines(SourceTree.PathTo("packaging/debian/hexad.service"))
        .Single(line => line.StartsWith($"{name}=", StringComparison.Ordinal)).Split('=', 2)[1];
}
