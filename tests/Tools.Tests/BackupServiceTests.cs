using System;
using System.IO;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What a continuous backup has to outlive.</summary>
public sealed class BackupServiceTests
{
    [Fact]
    public void Output_on_a_full_disk_is_dropped_and_goes_on_afterwards()
    {
        using var disk = new Disk { IsFull = true };
        var console = new ToolConsole(Stream.Null, disk, Stream.Null) { OutlivesOutput = true };
        foreach (string line in (string[])["lost", "kept"])
        {
            console.Write(line);
            console.Flush();
            disk.IsFull = false;
        }

        Assert.Equal("kept"u8.ToArray(), disk.ToArray());
    }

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

    private sealed class Disk : MemoryStream
    {
        public bool IsFull { get; set; }

        public override void Write(ReadOnlySpan<byte> buffer) => base.Write(IsFull ? throw new IOException("No space left") : buffer);
    }
}
