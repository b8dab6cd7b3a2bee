using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>
/// Runs a page of the documentation. All <c>sh</c> blocks run in one shell, one after the other, in a network namespace, so that the ports
/// of the page are free. A comment <c>&lt;!-- test: command --&gt;</c> prepares what the reader already has.
/// </summary>
public abstract partial class PageScene : IDisposable
{
    private protected string Folder { get; } = Directory.CreateTempSubdirectory("hexad-docs-").FullName;

    public void Dispose()
    {
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Runs all shell blocks in one shell.</summary>
    private protected Outcome Run(IEnumerable<(string Language, string Text)> blocks)
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "unshare --net ip link set lo up"]).Code == 0,
            "A network namespace cannot be made here");
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v redis-server"]).Code == 0,
            "There is no redis-server here (Debian: apt-get install redis-server)");
        var script = new StringBuilder("set -eu\n");
        foreach ((string language, string text) in blocks)
            if (language == "sh") script.Append(text).Append('\n');
        Prepare();
        string file = Path.Combine(Folder, "page.sh");
        File.WriteAllText(file, script.ToString());

        // The shell is the first process of a PID namespace, so everything that the page starts ends with it.
        return Shell.Run("unshare",
            ["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
            $"ip link set lo up; cd '{Folder}'; PATH='{Folder}/bin':$PATH sh -x page.sh 2>&1"], limitMs: 240_000);
    }

    private protected static string Read(string page) => File.ReadAllText(SourceTree.PathTo(page));

    /// <summary>The fenced blocks with their languages, and the test comments between them.</summary>
    private protected static IEnumerable<(string Language, string Text)> Blocks(string text) =>
        Block().Matches(text)
            .Select(m => m.Groups[3].Success ? ("sh", m.Groups[3].Value) : (m.Groups[1].Value, m.Groups[2].Value));

    /// <summary>Creates out/hexad, and a "make" that checks the target and starts the demo without building.</summary>
    private void Prepare()
    {
        Directory.CreateDirectory(Path.Combine(Folder, "out"));
        Directory.CreateDirectory(Path.Combine(Folder, "bin"));
        Script("out/hexad", $"exec '{SourceTree.Hexad}' \"$@\"");
        Script("bin/make",
            $"/usr/bin/make -n -C '{SourceTree.Root}' \"$@\" >/dev/null\nif [ \"$1\" = demo ]; then out/hexad up --detach; fi");
    }

    private void Script(string name, string text)
    {
        string file = Path.Combine(Folder, name);
        File.WriteAllText(file, $"#!/bin/sh\nset -e\n{text}\n");
        Shell.Run("/bin/chmod", ["755", file]);
    }

    [GeneratedRegex(@"^```(\w*)\n(.*?)^```$|^<!-- test: (.*?) -->$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();
}
