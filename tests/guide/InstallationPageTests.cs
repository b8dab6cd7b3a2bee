using System;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Plays docs/start/packages.md on plain processes. The package managers and the machines are those of stand-ins.sh.</summary>
public sealed partial class InstallationPageTests : PageScene
{
    private const string Page = "docs/start/packages.md";

    private static string StandIns => $"SOURCE='{SourceTree.Root}'\n. \"$SOURCE/tests/guide/stand-ins.sh\"";

    [Fact]
    public void Every_section_with_commands_is_played() => Assert.Equal(
        ["From source", "Debian", "Container", ".NET tool"],
        Sections(Page).Where(section => Commands(section).Length > 0).Select(Heading));

    [Fact]
    public void The_target_of_make_exists_and_the_tool_starts_a_cluster() =>
        Run([StandIns, .. Commands(Section(Page, "From source")), .. Commands(Section(Page, ".NET tool"))]);

    [Fact]
    public void Three_machines_with_the_Debian_package_make_a_durable_cluster()
    {
        string[] blocks = Commands(Section(Page, "Debian"));
        (string install, string init, string join) = (blocks[0], blocks[1], blocks[2]);
        string output = Run(
            StandIns, "machines 3", On(1, install, init),
            On(2, install, "hexad cli set old data", "hexad join --token-file token && exit 1", "systemctl stop hexad", join,
                "hexad check-rdb /var/lib/hexad/dump.rdb", "hexad cli exists old     # prints 0"),
            On(3, install, join, "hexad status --wait", "hexad cli mset alice 100 bob 0     # prints OK"),
            On(1, install, "hexad cli get alice     # prints 100", @"printf 'client capa cluster\ncluster nodes\n' | hexad cli -p 6380"));
        Assert.Contains("runs a server that may be in use", output, StringComparison.Ordinal);
        Assert.Equal(2, ReplicaLine().Count(output));

        string On(int machine, params string[] commands) => $"""
            ROOT='{Folder}/m{machine}' ip netns exec m{machine} sh -euxc "$(cat <<'MACHINE'
            {StandIns}
            boot
            {string.Join('\n', commands)}
            MACHINE
            )"
            """;
    }

    [Fact]
    public void The_container_serves_with_the_arguments_that_the_page_names()
    {
        string script = Read("scripts/image").Replace("\\\n", "", StringComparison.Ordinal);
        string[] arguments = [.. ImageArgument().Matches(script.Split("--tag redis")[1]).Select(match => match.Groups[1].Value)];
        Assert.Contains($"`{string.Join(' ', arguments)}`", Read(Page), StringComparison.Ordinal);
        File.WriteAllLines(Path.Combine(Folder, "image-arguments"), [.. arguments, "--dir", Folder]);
        Run([StandIns, .. Commands(Section(Page, "Container"))]);
    }

    [GeneratedRegex(@"--config\.cmd +'?([^'\s]+)")]
    private static partial Regex ImageArgument();

    [GeneratedRegex(@"^[0-9a-f]{40} \S+ (myself,)?slave ", RegexOptions.Multiline)]
    private static partial Regex ReplicaLine();
}
