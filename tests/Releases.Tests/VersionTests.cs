using System.IO;
using System.Net.Http;
using System.Text.RegularExpressions;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Builds can be told apart by version and commit.</summary>
public sealed class VersionTests
{
    private static readonly Build Program = Build.Parse($"{Versions.Hexad}+" + Regex.Match(
        Flags.Run(SourceTree.Hexad, "--version").Output, @", commit (\S+)\n").Groups[1].Value.Replace("unknown", "00000000"));

    [Theory]
    [InlineData("--version")]
    [InlineData("cli --version")]
    [InlineData("benchmark --version")]
    [InlineData("check-rdb --version")]
    [InlineData("check-aof --version")]
    [InlineData("up --version")]
    [InlineData("down --version")]
    [InlineData("server --version")]
    public void Every_program_prints_version_and_commit(string commandLine)
    {
        string printed = Flags.Run(SourceTree.Hexad, commandLine).Output.Replace("commit unknown", "00000000");
        Assert.Contains(Versions.Hexad, printed);
        Assert.Matches("^[0-9a-f]{8}$", Program.GitSha1);
        Assert.Contains(Program.GitSha1, printed);
        if (Path.Exists(SourceTree.PathTo(".git"))) Git(SourceTree.Root, "cat-file", "commit", Program.GitSha1);
    }

    [Fact]
    public async Task A_node_reports_them_in_INFO_its_metrics_and_to_the_dashboard()
    {
        using var workspace = new Workspace(SourceTree.Hexad);
        Endpoint node = workspace.Start("node", workspace.Port, "--metrics-port", $"{workspace.Port + 1}");
        string info = node.Require("INFO", "server").Text;
        Assert.Contains($"hexad_version:{Versions.Hexad}\r\n", info);
        Assert.Contains($"redis_git_sha1:{Program.GitSha1}\r\nredis_git_dirty:{(Program.IsModified ? 1 : 0)}\r\n", info);
        using var web = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        web.BaseAddress = new($"http://{node.Host}:{node.Port + 1}");
        Assert.Contains($"hexad_build_info{{version=\"{Versions.Hexad}\",commit=\"{Program.GitSha1}\"}} 1\n",
            await web.GetStringAsync("/metrics", TestContext.Current.CancellationToken));
        Assert.Contains($"\"redis_git_sha1\":\"{Program.GitSha1}\"",
            await web.GetStringAsync("/status.json", TestContext.Current.CancellationToken));
    }

    [Fact]
    public void The_assemblies_below_the_programs_do_not_change_with_the_commit()
    {
        Assert.Null(Build.Of(typeof(Versions).Assembly).Commit);
        Assert.Null(Build.Of(typeof(Connection).Assembly).Commit);
    }

    [Fact]
    public void The_commit_comes_from_git_or_from_an_archive_and_may_be_unknown()
    {
        using var workspace = new Workspace(SourceTree.Hexad);
        string clone = workspace.PathTo("clone");
        Directory.CreateDirectory(Path.Combine(clone, "src"));
        foreach (string file in (string[])["src/Commit.targets", ".gitattributes"])
            File.Copy(SourceTree.PathTo(file), Path.Combine(clone, file));
        File.WriteAllText(Path.Combine(clone, "src/commit.txt"), "$Format:%H$\n");
        Assert.Equal("", VersionIn(clone));

        Git(clone, "init");
        Git(clone, "add", ".");
        Git(clone, "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--no-gpg-sign", "-m", "Add the targets");
        string commit = Git(clone, "rev-parse", "HEAD")[..8];
        Assert.Equal($"1.0.0+{commit}", VersionIn(clone));

        Git(clone, "archive", "--prefix", "archive/", "--output", workspace.PathTo("sources.tar"), "HEAD");
        Output("tar", "-xf", workspace.PathTo("sources.tar"), "-C", workspace.Folder);
        Assert.Equal($"1.0.0+{commit}", VersionIn(workspace.PathTo("archive")));

        File.WriteAllText(Path.Combine(clone, "src/New.cs"), "");
        Assert.Equal($"1.0.0+{commit}-modified", VersionIn(clone));
    }

    private static string VersionIn(string tree) => Output("dotnet", "msbuild", Path.Combine(tree, "src/Commit.targets"),
        "-nodeReuse:false", "-target:AddCommitToVersion", "-property:Version=1.0.0", "-getProperty:InformationalVersion").Trim();

    private static string Git(string tree, params string[] arguments) => Output("git", ["-C", tree, .. arguments]);

    private static string Output(string program, params string[] arguments)
    {
        Outcome outcome = Shell.Run(program, arguments);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return outcome.Output;
    }
}
