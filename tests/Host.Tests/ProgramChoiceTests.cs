using System;
using System.IO;
using System.Runtime.Intrinsics.X86;
using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>
/// The hand-over to the program for x86-64-v3. The build for the .NET runtime stands for the one without AVX2, and a shell for the other.
/// </summary>
public sealed class ProgramChoiceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-choice-").FullName;

    public ProgramChoiceTests()
    {
        Assert.SkipUnless(Avx2.IsSupported && !PortableHost.IsUsed, "This processor has no AVX2, or the host is the portable one");
        // Another process copies them: a child that another test is starting would hold a copy open, and then it could not be run.
        Assert.Equal(0, Shell.Run("cp", [.. Directory.GetFiles(SourceTree.PathTo("src/Hexad/bin/Release/net10.0")), _folder]).Code);
        string faster = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "x86-64-v3")).FullName, "hexad");
        Assert.Equal(0, Shell.Run("cp", ["/bin/sh", faster]).Code);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_faster_program_gets_the_process_with_its_name_and_arguments()
    {
        string[] lines = Run("", """-c 'echo $$; tr "\0" "|" </proc/$$/cmdline' '' 'two words'""").Split('\n');
        Assert.Equal(lines[0], lines[1]);
        Assert.Matches(@"^redis-cli\|-c\|echo [^|]*\|[^|]*\|\|two words\|$", lines[2]);
    }

    [Theory]
    [InlineData("AVX2")]
    [InlineData("BMI2")]
    [InlineData("OSXSAVE")]
    public void It_does_not_when_the_machine_lacks_a_feature(string feature) =>
        Assert.Contains("\nredis-cli ", Run($"GLIBC_TUNABLES=glibc.cpu.hwcaps=-{feature}", "--version"));

    private string Run(string variable, string arguments) => Shell.Run(
        "bash", ["-c", $"echo $$; export DOTNET_EnableAVX2=0 {variable}; exec -a redis-cli '{_folder}/hexad' {arguments}"]).Output;
}
