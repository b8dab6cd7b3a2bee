using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Text;
using Xunit;

namespace Hexad.Options.Tests;

/// <summary>docs/configuration.md is written from the declarations of the options.</summary>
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
            "docs/configuration.md is outdated. Run this test with HEXAD_WRITE_REFERENCE=FILE to write it anew.");
    }

    private static string Write()
    {
        var text = new StringBuilder();
        text.Append("""
            # Configuration reference

            These are the options of `hexad server`. Each can stand in a configuration file (`maxmemory 4gb`), on the command line
            (`--maxmemory 4gb`) and in `CONFIG GET`. `CONFIG SET` changes an option while the node runs, unless *restart* stands beside
            it, and `CONFIG REWRITE` saves the changes in the configuration file. For *protected* options, `enable-protected-configs` has
            to allow that. [hexad.conf](../hexad.conf) is a sample file with the same options.

            Memory sizes accept units: `1k` is 1000 bytes, `1kb` is 1024 bytes, and likewise `m`, `mb`, `g` and `gb`. In a configuration
            file, `include FILE` inserts another file, `user NAME RULE…` defines an [ACL user](security.md), and
            `rename-command NAME NEWNAME` renames a command, or disables it if `NEWNAME` is `""`.

            | In a configuration file | Rule |
            |---|---|
            | comments | `#` starts a comment only at the beginning of a line |
            | encoding | Values are bytes, and need not be UTF-8. A byte order mark, UTF-16, and CR LF or CR as line ends are accepted |
            | memory sizes | `"75% of 2gb"` is a share of a size, such as the memory limit of a container. `CONFIG SET` takes it, too |
            | `include` | It takes the patterns of glob(3), such as `conf.d/[0-9]*.conf`. A pattern without a match causes a warning |
            | relative `include` | After a line with `dir`, it is looked for in that directory first, then in the working directory |
            | `CONFIG REWRITE` | It changes only the main file. Included options and users that have changed get a line there, which wins |
            | options that only Redis 8.8 or Valkey 9.1 have | They cause a warning. `CONFIG SET` refuses them |

            """);
        foreach ((string section, string title) in SampleConfig.Sections)
        {
            text.Append("\n## ").Append(title).Append("\n\n| Option | Default | Values | Purpose |\n|---|---|---|---|\n");
            foreach (OptionRow row in NodeOptions.Rows)
                if (row.Section == section && !row.Is(OptionTraits.Hidden)) Append(text, row);
        }

        return text.ToString();
    }

    private static void Append(StringBuilder text, OptionRow row)
    {
        string help = row.Pending is null ? row.Help ?? "" : $"{row.Help} Has no effect yet: Hexad does not support {row.Pending}.";
        if (row.Alias is not null) help += $" Another name: {row.Alias}.";
        var lines = new List<string>();
        foreach (string line in new NodeOptions().FileLines(row))
            if (line != "\"\"") lines.Add($"`{Cell(line)}`");
        text.Append("| `").Append(row.Name).Append('`').Append(row.Is(OptionTraits.Live) ? "" : " *restart*")
            .Append(row.Is(OptionTraits.Protected) ? " *protected*" : "")
            .Append(" | ").Append(lines.Count == 0 ? "none" : string.Join("<br>", lines))
            .Append(" | ").Append(Cell(Values(row))).Append(" | ").Append(Cell(help)).Append(" |\n");
    }

    private static string Values(OptionRow row) => row.Kind switch
    {
        OptionKind.Bool => "yes, no",
        OptionKind.Keyword => string.Join(", ", row.Keywords),
        OptionKind.Number => Numbers(row),
        OptionKind.Arguments => "several words",
        _ => "text",
    };

    private static string Numbers(OptionRow row)
    {
        if (row.Unit == OptionUnit.MemoryOrPercent) return "bytes, or a percentage";
        if (row.Unit == OptionUnit.Octal) return "octal number";
        string unit = row.Unit == OptionUnit.Memory ? "bytes" : "number";
        // The limits of the type itself say nothing.
        bool isLimited = row.Max is not (int.MaxValue or uint.MaxValue or long.MaxValue or ulong.MaxValue);
        if (!isLimited && row.Min == int.MinValue) return unit;
        return isLimited ? string.Create(CultureInfo.InvariantCulture, $"{unit}, {row.Min} to {row.Max}")
            : string.Create(CultureInfo.InvariantCulture, $"{unit}, {row.Min} or more");
    }

    private static string Cell(string text) =>
        text.Replace("|", "\\|", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal);
}
