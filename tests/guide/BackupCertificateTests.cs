using System;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>A continuous backup outlives its certificate.</summary>
public sealed class BackupCertificateTests
{
    [Fact, Trait("length", "long")]
    public void A_certificate_is_used_as_soon_as_it_is_renewed_behind_its_link()
    {
        using Certificates trusted = new(), foreign = new("Other CA");
        int port = FreePorts.Take();
        using var node = ServerProcess.Started([SourceTree.Hexad, "server"], [.. trusted.ServerOptions, "--tls-port", $"{port}"]);
        (string certificate, string key) = foreign.Issue("backup");
        string link = File.CreateSymbolicLink($"{certificate}.link", certificate).FullName, log = $"{foreign.Folder}/backup.log";
        File.WriteAllText(log, "");
        using var backup = Shell.Start("/bin/sh", ["-c", "exec \"$@\" >\"$0\"", log, SourceTree.Hexad, "cli", "--tls",
            "--cacert", trusted.Authority, "--cert", link, "--key", key,
            "--cluster", "backup", $"127.0.0.1:{port}", $"{foreign.Folder}/history", "--cluster-continuous"]);
        try
        {
            Patience.Until(() => File.ReadAllText(log).Contains("keeps trying", StringComparison.Ordinal), "it is refused");
            Assert.False(IsAdmitted());
            (string renewed, string renewedKey) = trusted.Issue("backup");
            File.Copy(renewedKey, key, overwrite: true);
            File.Copy(renewed, certificate, overwrite: true);
            Patience.Until(IsAdmitted, "it has connected", explanation: () => File.ReadAllText(log));
        }
        finally
        {
            backup.Kill();
            backup.WaitForExit();
        }

        bool IsAdmitted() => node.Ask("INFO", "commandstats").Contains("setname", StringComparison.Ordinal);
    }
}
