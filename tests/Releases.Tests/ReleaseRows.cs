using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>The programs of earlier releases. CI builds only the last, so tests of another belong to the gate.</summary>
public static class ReleaseRows
{
    /// <summary>Skips the test if that release is not built.</summary>
    public static string ProgramOf(string version)
    {
        string? program = EarlierReleases.Program(version);
        Assert.SkipWhen(program is null, EarlierReleases.HowToBuild);
        return program;
    }
}
