using System;
using System.IO;
using System.IO.Compression;
using System.Runtime.Intrinsics.X86;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The packages in out/packages, each unpacked or installed outside the source tree, run a cluster that fails over.</summary>
[Trait("needs", "packages")]
public sealed class BuiltPackageTests : IDisposable
{
    private static readonly string Packages = SourceTree.PathTo("out/packages"), Release = SourceTree.PathTo("out/dist");
    private readonly string _folder;

    public BuiltPackageTests()
    {
        Assert.SkipUnless(Directory.Exists(Packages), "The packages have not been built: run \"make test-packages\"");
        _folder = Directory.CreateTempSubdirectory("hexad-packages-").FullName;
    }

    private static string Fastest => "instruction_set:" + (Avx2.IsSupported ? "x86-64-v3" : X86Base.IsSupported ? "x86-64-v2" : "arm64");

    private static string OwnArchitecture => X86Base.IsSupported ? "amd64" : "arm64";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_Debian_package_runs_the_fastest_program() => Assert.Contains(Fastest, FailoverTrial.Run(Debian(OwnArchitecture)));

    [Fact]
    public void The_Debian_package_runs_on_a_processor_without_AVX2() =>
        Assert.Contains("instruction_set:x86-64-v2", FailoverTrial.Run(Emulator("x86_64"), "-cpu", "Nehalem", Debian("amd64")));

    [Fact]
    public void The_Debian_package_for_arm64_runs() => Assert.Contains(
        "instruction_set:arm64", FailoverTrial.Run([.. Arm64Emulator(), Debian("arm64")]));

    [Fact]
    public void The_archive_runs_the_fastest_program() =>
        Assert.Contains(Fastest, FailoverTrial.Run(Archive(X86Base.IsSupported ? "x86-64" : "arm64")));

    [Fact]
    public void The_archive_for_arm64_runs() => Assert.Contains(
        "instruction_set:arm64", FailoverTrial.Run([.. Arm64Emulator(), Archive("arm64")]));

    [Fact]
    public void The_checksums_of_the_release_are_right() => Run($"cd '{Release}' && sha256sum --check --strict SHA256SUMS");

    [Fact]
    public void The_links_of_the_manual_in_the_Debian_package_lead_to_files()
    {
        Debian(OwnArchitecture);
        Assert.Empty(ReleaseTests.DeadLinks(Path.Combine(_folder, "usr/share/doc/hexad")));
    }

    [Fact]
    public void The_image_has_all_that_its_program_needs()
    {
        Assert.SkipUnless(Shell.Run("unshare", ["--mount", "true"]).Code == 0, "A mount namespace cannot be made here");
        const string Enter = """mount --bind /tmp "$0/tmp" && mount --rbind /proc "$0/proc" && exec chroot "$0" /usr/bin/hexad "$@" """;
        string root = Image("hexad-image.tar");
        Directory.CreateDirectory(Path.Combine(root, "proc"));
        Assert.Contains(Fastest, FailoverTrial.Run("unshare", "--mount", "sh", "-c", Enter, root));
    }

    [Fact]
    public void The_image_for_arm64_runs() => Assert.Contains(
        "instruction_set:arm64", FailoverTrial.Run([.. Arm64Emulator(), Path.Combine(_folder, "bundle/rootfs/usr/bin/hexad")]));

    [Fact]
    public void The_tool_runs_the_fastest_program()
    {
        Run($"NUGET_PACKAGES=$PWD/cache dotnet tool install hexad --tool-path . --source '{Packages}'");
        Assert.Contains(Fastest, FailoverTrial.Run(Path.Combine(_folder, "hexad")));
    }

    [Fact]
    public void The_packages_of_the_tool_have_no_symbols_of_native_programs()
    {
        string[] packages = Directory.GetFiles(Packages, "hexad.linux-*.nupkg");
        Assert.NotEmpty(packages);
        foreach (string package in packages)
        {
            using ZipArchive archive = ZipFile.OpenRead(package);
            Assert.DoesNotContain(archive.Entries, static entry => Path.GetExtension(entry.Name) is ".dbg" or ".pdb");
        }
    }

    [Fact]
    public void The_tool_for_other_systems_runs_on_the_portable_host()
    {
        ZipFile.ExtractToDirectory(Package("hexad.any.*.nupkg"), _folder);
        string program = Path.Combine(_folder, "tools/net10.0/any/hexad.dll");
        Assert.Contains("hexad_host:portable", FailoverTrial.Run("env", PortableHost.Setting, "dotnet", program));
    }

    private static string Package(string pattern)
    {
        string[] found = Directory.GetFiles(Packages, pattern);
        Assert.SkipWhen(found.Length == 0, $"{pattern} has not been built on this machine");
        return Assert.Single(found);
    }

    private static string Emulator(string architecture)
    {
        string program = "qemu-" + architecture;
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v " + program]).Code == 0, "qemu-user is not installed");
        return program;
    }

    // The image has the libraries. Those of the cross compiler lack OpenSSL.
    private string[] Arm64Emulator() => [Emulator("aarch64"), "-cpu", "cortex-a72", "-L", Image("hexad-image-arm64.tar")];

    private string Debian(string architecture)
    {
        Run($"dpkg-deb --extract '{Package($"hexad_*_{architecture}.deb")}' .");
        return Path.Combine(_folder, "usr/bin/hexad");
    }

    private string Archive(string architecture)
    {
        Run($"tar -xzf '{Release}'/hexad-*-linux-{architecture}.tar.gz --strip-components 1");
        return Path.Combine(_folder, "hexad");
    }

    private string Image(string name)
    {
        Run($"mkdir layout && tar -xf '{Package(name)}' -C layout && umoci unpack --rootless --image layout:latest bundle");
        return Path.Combine(_folder, "bundle/rootfs");
    }

    private void Run(string command)
    {
        Outcome outcome = Shell.Run("/bin/sh", ["-c", $"cd '{_folder}' && {command}"], limitMs: 180_000);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }
}
