using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Xunit;

namespace Hexad.Architecture.Tests;

public sealed partial class DeletionRuleTests
{
    // The files that delete something which is no part of a backup, with the number of such calls.
    private static readonly Dictionary<string, int> Others = new()
    {
        ["DumpDivision.cs"] = 2, // parts in the scratch folder
        ["DumpParts.cs"] = 2, // the same, when an extract has their keys
        ["PartExtract.cs"] = 1, // an unfinished extract in that folder
        ["PruneCommand.cs"] = 2, // its empty request
        ["RebuildPlan.cs"] = 1, // the plan, when it is done
        ["ScratchServer.cs"] = 1, // a dump in the scratch folder
        ["Spool.cs"] = 1, // the temporary files of an import
        ["SpoolFolder.cs"] = 1, // a note of the service
    };

    [Fact]
    public void The_code_of_backups_deletes_only_through_the_one_rule()
    {
        Dictionary<string, int> found = Repository.Files("*.cs", "src/tools")
            .Where(static file => CodeOfBackups().IsMatch(file))
            .Where(static file => !file.EndsWith("/Deletion.cs", StringComparison.Ordinal))
            .Select(static file => (Path.GetFileName(file), Count: Deletes().Count(Repository.Read(file))))
            .Where(static file => file.Count > 0).ToDictionary();
        Assert.Empty(found.Except(Others));
        Assert.Empty(Others.Except(found));
    }

    [GeneratedRegex(@"^src/tools/(Backup|Bucket|Transfer|Machines/\w+/(Backups|Rebuild))/")]
    private static partial Regex CodeOfBackups();

    [GeneratedRegex(@"\b(Files?|Directory|MachineDirectory|_?[sS]tore)\.Delete|overwrite: true")]
    private static partial Regex Deletes();
}
