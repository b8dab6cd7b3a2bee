using System;
using System.IO;
using System.Linq;

namespace Hexad.Processes;

/// <summary>The programs of earlier releases, which <c>scripts/prepare releases</c> builds.</summary>
public static class EarlierReleases
{
    /// <summary>Why a test is skipped.</summary>
    public const string HowToBuild = "This release is not built (run scripts/prepare releases, in a clone with the whole history)";

    /// <summary>The versions that tests run, the newest first.</summary>
    public static string[] Versions => [.. Rows().Select(static row => row[0])];

    /// <summary>The only version that CI builds. A test that needs another belongs to the stage "soak".</summary>
    public static string Last => Versions[0];

    /// <summary>The program of a version, or null. HEXAD_RELEASE_BINARY names one that takes the place of the newest.</summary>
    public static string? Program(string version)
    {
        if (version == Last && Environment.GetEnvironmentVariable("HEXAD_RELEASE_BINARY") is { } chosen) return chosen;
        string program = SourceTree.PathTo($".servers/hexad-{CommitOf(version)}/hexad");
        return File.Exists(program) ? program : null;
    }

    /// <summary>The full name of a version's commit.</summary>
    public static string CommitOf(string version) => Rows().Single(row => row[0] == version)[1];

    /// <summary>The line of INFO that names a program's commit. Until the next release, this tree has the version of the last.</summary>
    public static string InfoLineOf(string program) =>
        "redis_git_sha1:" + Shell.Run(program, ["server", "--version"]).Output.Split(" sha=")[1].Split(':')[0];

    private static string[][] Rows() => [.. File.ReadLines(SourceTree.PathTo("tests/libraries/Processes/releases.txt"))
        .Where(static line => !line.StartsWith('#')).Select(static line => line.Split(' '))];
}
