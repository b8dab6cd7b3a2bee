using System.Linq;
using System.Text.RegularExpressions;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>The service and the manager get their errors as values, from code that is no command.</summary>
public sealed class ServiceErrorTests
{
    private static readonly string[] Folders =
        ["src/tools/Machines/Records", "src/tools/Machines/Service", "src/tools/Manager", "src/tools/ClusterTool/Managing"];

    // The cluster tool's commands for a managed cluster. The service calls none of them.
    private static readonly string[] CommandFiles =
        ["src/tools/Manager/ManageCommand.cs", "src/tools/Manager/ManagedScale.cs", "src/tools/Manager/LayoutGuard.cs"];

    [Theory]
    [InlineData("silences a log", @"ClusterLog\.Quiet|Stream\.Null, Stream\.Null")]
    [InlineData("runs a command", @"new (?!Advised)\w+Commands?\(|new Managed(Cluster|Scale)\(|LayoutGuard\.")]
    [InlineData("asks a question", @"\bQuestion[.(]|[cC]onsole\.(ReadLine|IsInteractive|InputIsTerminal)\b")]
    [InlineData("logs in without the client", @"\.Authenticate\(")]
    [InlineData("reads the errors of a log", @"\.Errors\b|\.ErrorLine|\[ERR\]")]
    public void No_file_of_the_service(string offense, string pattern)
    {
        string[] offenders = FilesWith(pattern);
        Assert.True(offenders.Length == 0, $"Each of these {offense}: {string.Join(", ", offenders)}");
    }

    [Fact]
    public void No_part_of_a_restore_reads_the_errors_of_a_log() => Assert.DoesNotContain(
        Repository.Files("*.cs", "src/tools/Backup/Restore"), static file => Regex.IsMatch(Repository.Read(file), @"\.Error(s|Line)\b"));

    private static string[] FilesWith(string pattern)
    {
        string[] files = [.. Repository.Files("*.cs", Folders)];
        Assert.Empty(CommandFiles.Except(files));
        return [.. files.Except(CommandFiles).Where(file => Regex.IsMatch(Repository.Read(file), pattern))];
    }
}
