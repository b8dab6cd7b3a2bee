using System;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The scripts behind "make dist", on packages whose programs are stand-ins.</summary>
public sealed partial class ReleaseTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-release-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_manual_of_a_package_keeps_the_links_between_its_pages_and_has_no_others()
    {
        Run("$root/scripts/copy-manual manual");
        Assert.Empty(DeadLinks(Path.Combine(_folder, "manual")));
        Assert.Equal(LinksToPages(SourceTree.Root), LinksToPages(Path.Combine(_folder, "manual")));

        static string[] LinksToPages(string root) =>
            [.. Links(Path.Combine(root, "README.md")).Where(static path => path.StartsWith("docs/", StringComparison.Ordinal))];
    }

    [Fact]
    public void A_package_needs_the_C_library_of_its_program_and_keeps_needrestart_from_its_service()
    {
        PackFinished("x86-64-v2");
        Assert.Contains("libc6 (>= 2.38)", Run("cat files/DEBIAN/control"));
        Assert.Equal("hexad.service 0\n", Run("""
            perl -e 'do "./files/etc/needrestart/conf.d/hexad.conf"; for $unit ("hexad.service", "hexad-backup.service") {
                $unit =~ /$_/ and print "$unit $nrconf{override_rc}{$_}\n" for keys %{$nrconf{override_rc}} }'
            """));
    }

    [Fact]
    public void A_README_that_is_alone_in_its_package_links_to_no_file()
    {
        Run("$root/scripts/copy-manual . README.md");
        Assert.Empty(DeadLinks(_folder));
    }

    [Fact]
    public void A_release_has_the_packages_an_archive_for_each_architecture_and_the_checksums_of_all()
    {
        Package("amd64", "hexad x86-64-v3/hexad");
        Package("arm64", "hexad");
        Run("touch packages/hexad-1.2.3.tgz && $root/scripts/dist packages dist && $root/scripts/dist packages dist");
        Assert.Equal(
            "hexad-1.2.3-linux-arm64.tar.gz: OK\nhexad-1.2.3-linux-x86-64.tar.gz: OK\nhexad-1.2.3.tgz: OK\n" +
            "hexad_1.2.3_amd64.deb: OK\nhexad_1.2.3_arm64.deb: OK\n",
            Run("cd dist && sha256sum --check SHA256SUMS | LC_ALL=C sort"));
        Assert.Equal("amd64\namd64\narm64\nmanual\nman-page\ncompletion bash\n", Run("""
            for archive in dist/*.tar.gz; do tar -xzf $archive; done
            cd hexad-1.2.3-linux-x86-64 && ./hexad && x86-64-v3/hexad && ../hexad-1.2.3-linux-arm64/hexad && cat README.md
            cat share/man/man1/hexad.1 share/bash-completion/completions/hexad
            """));
    }

    [Fact]
    public void There_is_no_release_without_arm64()
    {
        Package("amd64", "hexad");
        Assert.Contains("no Debian package for arm64", Run("! $root/scripts/dist packages dist 2>&1 && test ! -e dist"));
    }

    [Theory]
    [InlineData("x86-64-v2", "amd64")]
    [InlineData("arm64", "arm64")]
    public void A_finished_program_becomes_the_package_of_its_architecture(string instructions, string architecture)
    {
        Assert.DoesNotContain("AVX2", PackFinished(instructions));
        Assert.Equal($"{architecture}\n", Run($"dpkg-deb --field packages/hexad_1.2.3_{architecture}.deb Architecture"));
        Assert.Equal("man-page\ncompletion bash\ncompletion zsh\ncompletion fish\n", Run("""
            cmp program files/usr/bin/hexad
            test ! -e files/DEBIAN/preinst
            cd files/usr/share
            zcat man/man1/hexad.1.gz
            cat bash-completion/completions/hexad zsh/vendor-completions/_hexad fish/vendor_completions.d/hexad.fish
            """));
    }

    [Fact]
    public void A_package_that_needs_AVX2_says_so_installs_only_with_it_and_is_no_release()
    {
        Assert.Contains("only on processors with AVX2", PackFinished("x86-64-v3"));
        Run("sed 's|/proc/cpuinfo|cpu|' files/DEBIAN/preinst >check; echo avx avx2 bmi1 bmi2 f16c fma abm movbe >cpu; sh check install");
        Assert.Contains("needs a processor with avx2", Run("echo avx >cpu; ! sh check upgrade 2>&1"));
        Assert.Contains("needs AVX2", Run("! $root/scripts/dist packages dist 2>&1"));
    }

    [Theory]
    [InlineData("missing", "is no program")]
    [InlineData("/bin/true", "is no native program")]
    public void Another_file_becomes_no_package(string file, string error) =>
        Assert.Contains(error, Run($"! $root/scripts/packages {file} packages 2>&1 && test ! -e packages"));

    [Fact]
    public void Without_the_sdk_its_notices_are_beside_the_program() => Assert.Matches("(?s)as dotnet-notices.txt.*the notices", Run("""
        mkdir tools && touch program
        for tool in cat dirname install ln mkdir readlink; do ln -s "$(command -v $tool)" tools; done
        ! PATH=$PWD/tools $root/scripts/stage program refused 2>&1 || exit 1
        echo the notices >dotnet-notices.txt
        PATH=$PWD/tools $root/scripts/stage program files
        cat files/usr/share/doc/hexad/dotnet-notices.txt
        """));

    /// <summary>The links to files in all pages of a folder that lead nowhere.</summary>
    internal static string[] DeadLinks(string folder)
    {
        string[] pages = Directory.GetFiles(folder, "*.md", SearchOption.AllDirectories);
        Assert.Contains(Path.Combine(folder, "README.md"), pages);
        return
        [
            .. from page in pages
               from path in Links(page)
               where !Path.Exists(Path.Combine(Path.GetDirectoryName(page)!, path))
               select $"{page}: {path}",
        ];
    }

    private static string[] Links(string page) =>
        [.. Link().Matches(Code().Replace(File.ReadAllText(page), "")).Select(static link => link.Groups[1].Value)];

    private string PackFinished(string instructions)
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v dpkg-deb"]).Code == 0, "There is no dpkg-deb here");
        File.WriteAllText(Path.Combine(_folder, "program"), $"""
            #!/bin/sh
            # GLIBC_2.9 GLIBC_2.38
            case $1 in
            instruction-set) echo {instructions} ;;
            --version) echo Hexad 1.2.3, ;;
            sample-config) cat '{SourceTree.PathTo("hexad.conf")}' ;;
            *) echo "$@" ;;
            esac
            """);
        return Run("chmod +x program; $root/scripts/packages program packages; dpkg-deb --raw-extract packages/*.deb files");
    }

    private void Package(string architecture, string programs)
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v dpkg-deb"]).Code == 0, "There is no dpkg-deb here");
        Run($"""
            umask 022
            mkdir -p packages {architecture}/DEBIAN {architecture}/usr/share/doc/hexad
            $root/scripts/install-help {architecture}/usr/share echo
            printf '#!/bin/sh\necho {architecture}\n' >program
            for name in {programs}; do install -D program {architecture}/usr/lib/hexad/$name; done
            echo manual >{architecture}/usr/share/doc/hexad/README.md
            sed 's/@VERSION@/1.2.3/; s/@ARCHITECTURE@/{architecture}/; s/@SIZE@/1/' "$root/packaging/debian/control" \
                >{architecture}/DEBIAN/control
            dpkg-deb --root-owner-group --build {architecture} packages
            """);
    }

    private string Run(string commands)
    {
        Outcome outcome = Shell.Run("/bin/sh", ["-ec", $"cd '{_folder}'; root='{SourceTree.Root}'\n{commands}"]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return outcome.Output;
    }

    [GeneratedRegex(@"\]\(([^)#:]+)(#[^)]*)?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"^```(?s:.*?)^```|`[^`\n]+`", RegexOptions.Multiline)]
    private static partial Regex Code();
}
