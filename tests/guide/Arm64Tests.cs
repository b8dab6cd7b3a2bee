using System;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>
/// The program for arm64 under qemu-user. That has the system calls and page sizes of arm64, but the memory ordering of this machine.
/// </summary>
[Trait("needs", "packages")]
public sealed class Arm64Tests : IDisposable
{
    private static readonly string Program = SourceTree.PathTo("out/arm64/hexad");
    private readonly string _folder;

    public Arm64Tests()
    {
        Assert.SkipUnless(File.Exists(Program) && Shell.Run("/bin/sh", ["-c", "command -v qemu-aarch64"]).Code == 0,
            "The program for arm64 has not been built, or qemu-user is missing: run \"make test-arm64\"");
        _folder = Directory.CreateTempSubdirectory("hexad-arm64-").FullName;
        // The libraries of the cross compiler lack OpenSSL.
        Outcome files = Shell.Run(SourceTree.PathTo("scripts/image-files"), [Program, Root, "arm64"], limitMs: 300_000);
        Assert.True(files.Code == 0, files.ToString());
    }

    private string Root => Path.Combine(_folder, "root");

    private string[] Emulator => ["qemu-aarch64", "-cpu", "cortex-a72", "-L", Root];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(4096)]
    [InlineData(65536)]
    public void A_cluster_fails_over_saves_and_starts_again(int pageBytes) =>
        Assert.Contains("instruction_set:arm64", FailoverTrial.Run([.. Emulator, "-p", $"{pageBytes}", Program]));

    [Fact]
    public void Included_files_are_found_and_a_rewritten_one_stays_private()
    {
        string file = Path.Combine(_folder, "hexad.conf");
        File.WriteAllText(file, $"include {_folder}/*.part\n");
        File.WriteAllText(Path.Combine(_folder, "one.part"), "hz 17\n");
        Shell.Run("chmod", ["600", file]);
        using var server = ServerProcess.At([.. Emulator, Program, "server", file], _folder, "127.0.0.1", FreePorts.Take());
        server.Start();
        server.AwaitAnswer();
        Patience.Until(() => server.Field("configured_hz", "INFO", "server") == "17", "the included option is set");
        Patience.Until(() => server.Ask("CONFIG", "REWRITE") == "OK", "the file is rewritten", explanation: () => server.Log);
        Assert.Equal("600\n", Shell.Run("stat", ["-c", "%a", file]).Output);
    }
}
