using System;
using System.Reflection;

namespace Hexad.Core;

/// <summary>
/// The commit that a program was built from. Only the top-most assemblies contain it (<c>src/Commit.targets</c>), so that a new commit
/// recompiles nothing else; a node gets it from its host. The default value is a build whose commit is not known.
/// </summary>
/// <param name="Commit">The first eight digits of the commit's id, or null.</param>
/// <param name="IsModified">Whether the sources differed from the commit.</param>
public readonly record struct Build(string? Commit, bool IsModified)
{
    private const string ModifiedSuffix = "-modified";

    /// <summary>The build of the program that this process runs.</summary>
    public static Build OfProgram => Of(Assembly.GetEntryAssembly());

    /// <summary>The commit as Redis reports it: zeros if it is not known.</summary>
    public string GitSha1 => Commit ?? "00000000";

    /// <summary>The build of a top-most assembly.</summary>
    public static Build Of(Assembly? assembly) =>
        Parse(assembly?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "");

    /// <summary>Reads an informational version: <c>1.2.3+0123abcd</c>, <c>1.2.3+0123abcd-modified</c> or <c>1.2.3</c>.</summary>
    public static Build Parse(string version)
    {
        string prefix = Versions.Hexad + "+";
        if (!version.StartsWith(prefix, StringComparison.Ordinal)) return default;
        bool isModified = version.EndsWith(ModifiedSuffix, StringComparison.Ordinal);
        return new Build(version[prefix.Length..^(isModified ? ModifiedSuffix.Length : 0)], isModified);
    }

    /// <summary>The commit for a line that names the version: <c>commit 0123abcd</c>.</summary>
    public override string ToString() => $"commit {Commit ?? "unknown"}{(IsModified ? ModifiedSuffix : "")}";
}
