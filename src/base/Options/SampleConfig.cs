// Writes the sample configuration from the declarations: one section for each file of NodeOptions, with the help of each option and a line
// that sets it. Most of these lines are comments that show the default value.
using System;
using System.Collections.Generic;
using System.Text;

namespace Hexad.Options;

/// <summary>The sample configuration, hexad.conf.</summary>
public static class SampleConfig
{
    private const int Width = 100;

    /// <summary>The files of NodeOptions, in the order of the sample.</summary>
    public static IReadOnlyList<(string Section, string Title)> Sections { get; } =
    [
        ("Network", "Network and access control"), ("Process", "Process, logging and monitoring"), ("Cluster", "Cluster"),
        ("SingleShard", "Single shard"), ("Standby", "Standby in another region"),
        ("Replication", "Replication"), ("Persistence", "Persistence"), ("Memory", "Memory and data types"), ("Tls", "TLS"),
        ("Filters", "Bloom and cuckoo filters"), ("Series", "Time series"), ("Search", "Search"),
    ];

    public static string Write()
    {
        StringBuilder text = new();
        text.Append("# Sample configuration file of Hexad.\n#\n");
        text.Append("# Each line sets one option: its name, followed by its values. Values that contain spaces must be quoted.\n");
        text.Append("# Lines that start with '#' are comments. Options that are commented out show their default values.\n");
        text.Append("# \"include FILE\" inserts another file, or all files that match a pattern such as conf.d/*.conf.\n");
        text.Append("# \"rename-command NAME NEWNAME\" renames a command. If NEWNAME is \"\", the command is disabled.\n#\n");
        text.Append("# Memory sizes accept units: 1k is 1000 bytes, 1kb is 1024 bytes, and likewise m, mb, g and gb.\n");
        text.Append("# Options for rare cases, and those that the tools set, are only in docs/reference/configuration.md.\n");
        foreach ((string section, string title) in Sections)
        {
            text.Append("\n############ ").Append(title).Append(" ############\n");
            foreach (OptionRow row in NodeOptions.Rows)
            {
                if (row.Section == section && !row.Is(OptionTraits.Hidden) && row.Sample != "") Entry(text, row);
            }
        }

        return text.ToString();
    }

    private static void Entry(StringBuilder text, OptionRow row)
    {
        text.Append('\n');
        string help = row.Help ?? "";
        if (row.Pending is not null) help += " Has no effect yet: Hexad does not support " + row.Pending + ".";
        Wrap(text, help);
        if (row.Sample is not null)
        {
            text.Append(row.Sample).Append('\n');
            return;
        }

        foreach (string line in DefaultLines(row)) text.Append("# ").Append(row.Name).Append(' ').Append(line).Append('\n');
    }

    private static IEnumerable<string> DefaultLines(OptionRow row)
    {
        List<string> lines = [.. new NodeOptions().FileLines(row)];
        return lines.Count > 0 ? lines : ["\"\""];
    }

    private static void Wrap(StringBuilder text, string help)
    {
        int column = 0;
        foreach (string word in help.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (column > 0 && column + word.Length + 1 > Width)
            {
                text.Append('\n');
                column = 0;
            }

            text.Append(column == 0 ? "# " : " ").Append(word);
            column += word.Length + (column == 0 ? 2 : 1);
        }

        text.Append('\n');
    }
}
