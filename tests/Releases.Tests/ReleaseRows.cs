using System;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>The releases whose programs a test runs. CI builds only the last, so the others belong to the gate.</summary>
public static class ReleaseRows
{
    public static TheoryData<string> All => Since("0.0.0");

    public static TheoryData<string> WithLogAndGroups => Since("0.5.0");

    public static TheoryData<string> WithMachines => Since("0.6.0");

    /// <summary>Skips the test if that release is not built.</summary>
    public static string ProgramOf(string version)
    {
        string? program = EarlierReleases.Program(version);
        Assert.SkipWhen(program is null, EarlierReleases.HowToBuild);
        return program;
    }

    private static TheoryData<string> Since(string first) =>
    [
        .. from version in EarlierReleases.Versions
           where Version.Parse(version) >= Version.Parse(first)
           let row = new TheoryDataRow<string>(version)
           select version == EarlierReleases.Last ? row : row.WithTrait("stage", "soak"),
    ];
}
