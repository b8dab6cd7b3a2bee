using System;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>What is in the packages, as far as that can be checked without installing them.</summary>
public sealed class PackagingTests
{
    [Theory]
    [InlineData("hexad.service")]
    [InlineData("hexad-backup.service")]
    public void The_service_is_a_valid_unit_of_systemd(string name)
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v systemd-analyze"]).Code == 0, "There is no systemd here");
        string folder = Directory.CreateTempSubdirectory("hexad-unit-").FullName;
        string unit = Path.Combine(folder, name);
        string text = Read($"packaging/debian/{name}").Replace("/usr/bin/hexad", SourceTree.Hexad, StringComparison.Ordinal);
        File.WriteAllText(unit, text);
        Outcome outcome = Shell.Run("systemd-analyze", ["verify", "--man=no", unit]);
        Directory.Delete(folder, recursive: true);
        Assert.DoesNotContain(name, outcome.Output + outcome.Error);
        Assert.Equal(0, outcome.Code);
    }

    /// <summary>Podman and Kubernetes read the index, Docker reads its manifest. For all of them, the image is called hexad.</summary>
    [Fact]
    public void The_container_image_has_a_name_and_its_files()
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v umoci"]).Code == 0, "umoci is not installed");
        string folder = Directory.CreateTempSubdirectory("hexad-image-").FullName;
        string image = Path.Combine(folder, "image.tar");
        Outcome outcome = Shell.Run(SourceTree.PathTo("scripts/image"), ["/bin/true", image]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        Assert.Equal(0, Shell.Run("tar", ["-xf", image, "-C", folder]).Code);

        JsonNode index = JsonNode.Parse(File.ReadAllText(Path.Combine(folder, "index.json")))!["manifests"]![0]!;
        Assert.Equal("docker.io/library/hexad:latest", (string?)index["annotations"]!["io.containerd.image.name"]);
        JsonNode manifest = JsonNode.Parse(File.ReadAllText(Path.Combine(folder, "manifest.json")))![0]!;
        Assert.Equal("hexad:latest", (string?)manifest["RepoTags"]![0]);
        string config = File.ReadAllText(Path.Combine(folder, (string)manifest["Config"]!));
        Assert.Equal(ImageRoot.Entrypoint, (string?)JsonNode.Parse(config)!["config"]!["Entrypoint"]![0]);
        Assert.True(File.Exists(Path.Combine(folder, (string)manifest["Layers"]![0]!)));
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>The server can write in its folders. So it could put a link there, and root would give it another file.</summary>
    [Fact]
    public void Only_the_first_installation_of_the_Debian_package_sets_the_rights_of_the_servers_files()
    {
        const string config = "hexad:hexad /etc/hexad/hexad.conf";
        Assert.Contains(config, Configure(""));
        string upgrade = Configure("0.1.0");
        Assert.Contains("hexad.service", upgrade);
        Assert.DoesNotContain("/etc/hexad", upgrade);

        // Each program only prints its arguments.
        static string Configure(string before) => Shell.Run("/bin/sh", ["-ec", $"""
            folder=$(mktemp -d)
            trap 'rm -rf "$folder"' EXIT
            for program in adduser cp mkdir chown chmod systemctl deb-systemd-helper deb-systemd-invoke; do
                ln -s /bin/echo $folder/$program
            done
            PATH=$folder /bin/sh '{SourceTree.PathTo("packaging/debian/postinst")}' configure '{before}'
            """]).Output;
    }

    /// <summary>If a release changes one, dpkg stops the upgrade with a question wherever it was edited. Add a file instead.</summary>
    [Fact]
    public void The_conffiles_of_the_Debian_package_stay_as_they_were_released()
    {
        Assert.Equal(
            ["hexad-backup.default 4fb95360", "hexad.logrotate c5d61af2", "hexad-machine.logrotate 688baa21", "needrestart.conf c3affaa8"],
            from path in File.ReadLines(SourceTree.PathTo("packaging/debian/conffiles"))
            let name = path.Contains("/needrestart/") ? "needrestart.conf"
                : $"{Path.GetFileName(path)}.{Path.GetFileNameWithoutExtension(Path.GetDirectoryName(path))}"
            let hash = SHA256.HashData(File.ReadAllBytes(SourceTree.PathTo($"packaging/debian/{name}")))
            select $"{name} {Convert.ToHexStringLower(hash, 0, 4)}");
    }

    [Theory]
    [InlineData(0, "")]
    [InlineData(1, "hexad has not caught up")]
    public void An_upgrade_reports_how_the_wait_of_the_unit_has_ended(int status, string expected)
    {
        string script = Read("packaging/debian/postinst").Replace("/run/systemd/system", "/", StringComparison.Ordinal);
        Outcome outcome = Shell.Run("/bin/sh", ["-c", $$"""
            PATH=/nonexistent
            alias adduser=: mkdir=: chown=: chmod=: deb-systemd-helper=: deb-systemd-invoke=:
            systemctl() { echo 'ExecStartPost={ path=/bin/sh ; ignore_errors=yes ; pid=7 ; code=exited ; status={{status}} }'; }
            {{script}}
            """, "postinst", "configure", "0.5.0"]);
        Assert.Equal((0, expected), (outcome.Code, outcome.Error.Split(':')[0]));
    }

    [Theory]
    [InlineData("postinst", "configure", "true", "restart hexad.service", "")]
    [InlineData("postinst", "configure", "false", "try-restart hexad-backup.service", "hexad still runs the former release")]
    [InlineData("prerm", "remove", "false", "stop hexad-backup.service hexad.service", "hexad is stopped regardless")]
    public void The_package_asks_whether_a_machine_may_go(string name, string action, string mayGo, string firstCall, string warning)
    {
        string script = Read($"packaging/debian/{name}").Replace("/run/systemd/system", "/", StringComparison.Ordinal)
            .Replace("/var/lib/hexad/machine/machine.conf", "/", StringComparison.Ordinal);
        Outcome outcome = Shell.Run("/bin/sh", ["-c", $"""
            PATH=/nonexistent
            alias adduser=: mkdir=: chown=: chmod=: systemctl=: deb-systemd-helper=: deb-systemd-invoke=echo runuser={mayGo}
            {script}
            """, name, action, "0.6.0"]);
        Assert.Equal((0, firstCall, warning), (outcome.Code, outcome.Output.Split('\n')[0], outcome.Error.Split(':', '\n')[0]));
    }

    private static string Read(string path) => File.ReadAllText(SourceTree.PathTo(path));
}
