using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>A recorded release: a folder in <c>data</c>, named after its commit, with what it offered and what it stored.</summary>
internal sealed record Release(string Name)
{
    private static readonly string Data = SourceTree.PathTo("tests/Releases.Tests/data");

    /// <summary>Files in formats that no release has yet. They are recorded, so that none changes unnoticed.</summary>
    public static Release Next { get; } = new("../next");

    public static Release Last => new(EarlierReleases.CommitOf(EarlierReleases.Last)[..8]);

    public static IEnumerable<Release> All =>
        Directory.GetDirectories(Data).Order(StringComparer.Ordinal).Select(static folder => new Release(Path.GetFileName(folder)));

    public string Folder => Path.GetFullPath(Path.Combine(Data, Name));

    /// <summary>The releases that have a file or folder. An early one may lack the feature that writes it.</summary>
    public static TheoryData<string> With(string path) =>
        [.. All.Append(Next).Where(release => Path.Exists(release.PathTo(path))).Select(static release => release.Name)];

    public string PathTo(string relative) => Path.Combine(Folder, relative);
}
