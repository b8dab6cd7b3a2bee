using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>
/// Runs a page of the documentation. All <c>sh</c> blocks run in one shell, one after the other, in a network namespace, so that the ports
/// of the page are free. A line that ends with the comment <c># prints TEXT</c> must print that line. A <c>console</c> block
/// shows commands with their output, and session.py plays it.
/// </summary>
public abstract partial class PageScene : IDisposable
{
    /// <summary>Names the file that gets the hash of each block that has run to its end.</summary>
    private protected const string ExecutedVariable = "HEXAD_EXECUTED_RECIPES";

    private protected string Folder { get; } = Directory.CreateTempSubdirectory("hexad-docs-").FullName;

    private protected virtual int LimitMs => 480_000;

    public void Dispose()
    {
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Runs commands in one shell, and returns their trace and output. None may fail, or print an error or a secret.</summary>
    private protected string Run(params IEnumerable<string> commands)
    {
        SkipUnlessPagesCanRun();
        string script = Prints().Replace(string.Join('\n', commands), "echo '[begin]'\n$0\necho '[end]'");
        Prepare();
        File.WriteAllText(Path.Combine(Folder, "page.sh"), script + "\n");

        // The shell is the first process of a PID namespace, so everything that the page starts ends with it.
        Outcome outcome = Shell.Run("unshare",
            ["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
            $"ip link set lo up; cd '{Folder}'; PATH='{Folder}/bin':'{Folder}/out':$PATH XDG_STATE_HOME='{Folder}' sh -eux page.sh 2>&1"],
            limitMs: LimitMs);
        Assert.True(outcome.Code == 0 && !outcome.Output.Contains("\nERR ", StringComparison.Ordinal), outcome.ToString());
        (MatchCollection expected, MatchCollection printed) = (Prints().Matches(script), Printed().Matches(outcome.Output));
        Assert.Equal(expected.Count, printed.Count);
        foreach ((Match line, Match output) in expected.Zip(printed))
            Assert.True(output.Value.Split('\n').Contains(line.Groups[1].Value), $"{line.Value}\n{output.Value}");
        List<string> leaks = LeakSearch.Find(Folder, outcome.Output);
        Assert.True(leaks.Count == 0, $"Secrets have leaked:\n{string.Join('\n', leaks)}");
        return outcome.Output;
    }

    private protected static void SkipUnlessPagesCanRun()
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "unshare --net ip link set lo up"]).Code == 0,
            "A network namespace cannot be made here");
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v redis-server"]).Code == 0,
            "There is no redis-server here (Debian: apt-get install redis-server)");
    }

    private protected static string Read(string page) => File.ReadAllText(SourceTree.PathTo(page));

    /// <summary>The start of a page, and then each section from the text of its heading on.</summary>
    private protected static string[] Sections(string page) => Read(page).Split("\n## ");

    private protected static string Section(string page, string heading) => Sections(page).Single(section => Heading(section) == heading);

    private protected static string Heading(string section) => section[..section.IndexOf('\n')];

    /// <summary>The <c>sh</c> blocks.</summary>
    private protected static string[] Commands(string text) => [.. Blocks(text).Where(b => b.Language == "sh").Select(b => Noted(b.Text))];

    /// <summary>The <c>console</c> blocks.</summary>
    private protected static string[] Sessions(string text) => [.. Blocks(text).Where(b => b.Language == "console").Select(b => b.Text)];

    /// <summary>The commands that play a <c>console</c> block, with these assignments of variables.</summary>
    private protected static string Played(string block, string variables = "") =>
        $"HEXAD_PROGRAM='{SourceTree.Hexad}' {variables} /usr/bin/python3 '{SourceTree.PathTo("tests/guide/session.py")}' <<'BLOCK'\n"
        + $"{block}BLOCK\n{NoteOf(block)}";

    /// <summary>Gives a block a last line that notes for <see cref="RecipeTests"/> that it has run.</summary>
    private protected static string Noted(string block) => block + NoteOf(block);

    private protected static string HashOf(string block) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(block)), 0, 8);

    /// <summary>The fenced blocks with their languages.</summary>
    private protected static IEnumerable<(string Language, string Text)> Blocks(string text) =>
        Block().Matches(text).Select(m => (m.Groups[1].Value, m.Groups[2].Value));

    private static string NoteOf(string block) => $"echo {HashOf(block)} >> \"${{{ExecutedVariable}:-/dev/null}}\"\n";

    /// <summary>Creates out/hexad, and a "make" that checks the target and starts the demo or the trial without building.</summary>
    private void Prepare()
    {
        Directory.CreateDirectory(Path.Combine(Folder, "out"));
        Directory.CreateDirectory(Path.Combine(Folder, "bin"));
        Script("out/hexad", $"{LeakSearch.Noting(Folder)}\nexec '{SourceTree.Hexad}' \"$@\"");
        Script("bin/make",
            $"/usr/bin/make -n -C '{SourceTree.Root}' \"$@\" >/dev/null\n"
            + "if [ \"$1\" = demo ]; then out/hexad up --durable --key-groups --detach; fi\n"
            + $"case $1 in try*) mkdir -p scripts; cp '{SourceTree.PathTo("scripts/try")}' scripts; "
            + "scripts/try $(echo $1 | cut -s -d- -f2); esac");
    }

    private void Script(string name, string text)
    {
        string file = Path.Combine(Folder, name);
        File.WriteAllText(file, $"#!/bin/sh\nset -e\n{text}\n");
        Shell.Run("/bin/chmod", ["755", file]);
    }

    [GeneratedRegex(@"^```(\w*)\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"^.* # prints (.*)$", RegexOptions.Multiline)]
    private static partial Regex Prints();

    [GeneratedRegex(@"^\[begin\]$.*?^\[end\]$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Printed();
}
