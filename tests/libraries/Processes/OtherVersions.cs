using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace Hexad.Processes;

/// <summary>The versions of Redis and Valkey besides Debian's, by names such as "redis-7.4".</summary>
public static class OtherVersions
{
    /// <summary>Why a test is skipped.</summary>
    public const string HowToInstall = "This version is not installed (install micromamba, then run scripts/prepare test)";

    /// <summary>All that tests use.</summary>
    public static IEnumerable<string> All =>
        File.ReadLines(SourceTree.PathTo("tests/libraries/Processes/versions.txt")).Where(line => !line.StartsWith('#'));

    /// <summary>The folder with its redis-server and redis-cli. Valkey has these names, too.</summary>
    public static string Programs(string version) => SourceTree.PathTo($".servers/{version}/bin");

    /// <summary>Whether it is installed.</summary>
    public static bool IsInstalled(string version) => File.Exists(Path.Combine(Programs(version), "redis-server"));
}
