using System;
using System.IO;
using System.Linq;

namespace Hexad.Processes;

/// <summary>The programs of earlier releases, which <c>scripts/prepare releases</c> builds.</summary>
public static class EarlierReleases
{
    /// <summary>Why a test is skipped.</summary>
    public const string HowToBuild = "This release is not built (run scripts/prepare releases, in a clone with the whole history)";

    /// <summary>The versions that tests run: the newest, and then those older ones that are built.</summary>
    public static string[] Versions => [.. Rows().Select(static row => row[0]).Where((it, i) => i == 0 || Program(it) is not null)];

    /// <summary>The program of a version, or null. HEXAD_RELEASE_BINARY names one that takes the place of the newest.</summary>
    public static string? Program(string version)
    {
        if (version == Rows()[0][0] && Environment.GetEnvironmentVariable("HEXAD_RELEASE_BINARY") is { } chosen) return chosen;
        string program = SourceTree.PathTo($".servers/hexad-{Rows().Single(row => row[0] == version)[1]}/hexad");
        return File.Exists(program) ? program : null;
    }

    private static string[][] Rows() => [.. File.ReadLines(SourceTree.PathTo("tests/libraries/Processes/releases.txt"))
        .Where(static line => !line.StartsWith('#')).Select(static line => line.Split(' '))];
}
