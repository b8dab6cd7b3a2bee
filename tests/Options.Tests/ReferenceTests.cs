using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using Xunit;

namespace Hexad.Options.Tests;

/// <summary>docs/reference/configuration.md is written from the declarations of the options.</summary>
public sealed class ReferenceTests
{
    [Fact]
    public void The_configuration_reference_is_up_to_date()
    {
        string page = Write();
        foreach (OptionRow row in NodeOptions.Rows)
            if (!row.Is(OptionTraits.Hidden)) Assert.Contains($"`{row.Name}`", page, StringComparison.Ordinal);
        if (Environment.GetEnvironmentVariable("HEXAD_WRITE_REFERENCE") is { Length: > 0 } path) File.WriteAllText(path, page);
        else Assert.True(page == LoadTests.Data("configuration.md"),
            "docs/reference/configuration.md is outdated. Run this test with HEXAD_WRITE_REFERENCE=FILE to write it anew.");
    }

    private static string Write()
    {
        var text = new StringBuilder();
        text.Append("""
            # Configuration reference

            These are the options of `hexad server`. Each can stand in a configuration file (`maxmemory 4gb`), on the command line
            (`--maxmemory 4gb`) and in `CONFIG GET`. `CONFIG SET` changes an option while the node runs, unless *restart* stands beside
            it, and `CONFIG REWRITE` saves the changes in the configuration file. For *protected* options, `enable-protected-configs` has
            to allow that. [hexad.conf](../../hexad.conf) is a sample file with most of these options. An option whose default is `yes` or
            `no` takes both, and a number is 0 or more, unless its text or the brackets after its default name other values.

            Memory sizes accept units: `1k` is 1000 bytes, `1kb` is 1024 bytes, and likewise `m`, `mb`, `g` and `gb`. In a configuration
            file, `include FILE` inserts another file, `user NAME RULE…` defines an [ACL user](../operations/security.md), and
            `rename-command NAME NEWNAME` renames a command, or disables it if `NEWNAME` is `""`.

            | In a configuration file | Rule |
            |---|---|
            | comments | `#` starts a comment only at the beginning of a line |
            | encoding | Values are bytes, and need not be UTF-8. A file may have a byte order mark, which UTF-16 needs, and CR LF or CR |
            | memory sizes | `"75% of 2gb"` is a share of a size, such as the memory limit of a container. `CONFIG SET` takes it, too |
            | `include` | It takes the patterns of glob(3), such as `conf.d/[0-9]*.conf`. A pattern without a match causes a warning |
            | relative `include` | After a line with `dir`, it is looked for in that directory first, then in the working directory |
            | `CONFIG REWRITE` | It changes only the main file. Included options and users that have changed get a line there, which wins |
            | options that only Redis 8.8 or Valkey 9.1 have | They cause a warning. `CONFIG SET` refuses them |

            """);
        foreach ((string section, string title) in SampleConfig.Sections)
        {
            text.Append("\n## ").Append(title).Append("\n\n| Option | Default | Purpose |\n|---|---|---|\n");
            foreach (OptionRow row in NodeOptions.Rows)
                if (row.Section == section && !row.Is(OptionTraits.Hidden) && row.Pending is null) Append(text, row);
        }

        text.Append("\n## Options that have no effect yet\n\n| Options | Hexad does not support |\n|---|---|\n");
        OptionRow[] pending = [.. NodeOptions.Rows.ToArray().Where(static row => row.Pending is not null && !row.Is(OptionTraits.Hidden))];
        foreach (IGrouping<string?, OptionRow> same in pending.GroupBy(static row => row.Pending))
            text.Append("| ").AppendJoin(", ", same.Select(static row => $"`{row.Name}`")).Append(" | ").Append(same.Key).Append(" |\n");

        return text.ToString();
    }

    private static void Append(StringBuilder text, OptionRow row)
    {
        string help = row.Help ?? "";
        if (row.Alias is not null) help += $" Another name: {row.Alias}.";
        var lines = new List<string>();
        foreach (string line in new NodeOptions().FileLines(row))
            if (line != "\"\"") lines.Add($"`{Cell(line)}`");
        text.Append("| `").Append(row.Name).Append('`').Append(row.Is(OptionTraits.Live) ? "" : " *restart*")
            .Append(row.Is(OptionTraits.Protected) ? " *protected*" : "")
            .Append(" | ").Append(lines.Count == 0 ? "none" : string.Join("<br>", lines))
            .Append(Values(row) is { } values ? $" ({Cell(values)})" : "").Append(" | ").Append(Cell(help)).Append(" |\n");
    }

    /// <summary>The values of an option; null if its default and its help show them.</summary>
    private static string? Values(OptionRow row) => row.Kind switch
    {
        OptionKind.Keyword when !row.Keywords.All(HelpWords(row).Contains) => string.Join(", ", row.Keywords),
        OptionKind.Number => Numbers(row),
        _ => null,
    };

    private static HashSet<string> HelpWords(OptionRow row) => [.. (row.Help ?? "").Split(' ', ',', '.', ':', ';')];

    private static string? Numbers(OptionRow row)
    {
        if (row.Unit == OptionUnit.MemoryOrPercent) return "bytes, or a percentage";
        if (row.Unit == OptionUnit.Octal) return "octal";
        // The limits of the type itself say nothing.
        if (row.Max is not (int.MaxValue or uint.MaxValue or long.MaxValue or ulong.MaxValue))
            return string.Create(CultureInfo.InvariantCulture, $"{row.Min} to {row.Max}");
        if (row.Min == int.MinValue) return "any";
        return row.Min == 0 ? null : string.Create(CultureInfo.InvariantCulture, $"from {row.Min}");
    }

    private static string Cell(string text) =>
        text.Replace("|", "\\|", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal);
}
