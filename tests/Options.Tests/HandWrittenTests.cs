using System;
using System.Collections.Generic;
using Hexad.Core;
using Xunit;

namespace Hexad.Options.Tests;

/// <summary>Configurations as people and other servers write them, and that what CONFIG REWRITE writes loads again.</summary>
public sealed class HandWrittenTests
{
    private readonly Dictionary<string, string> _files = [];

    [Theory]
    [InlineData("all-options-redis-8.8.conf")]
    [InlineData("all-options-valkey-9.1.conf")]
    public void Every_option_of_a_newer_server_is_accepted(string name) => Assert.Null(Load(LoadTests.Data(name)).Error);

    [Theory]
    [InlineData("shutdown-on-sigterm", "failover safe now", "now safe failover", null)]
    [InlineData("repl-diskless-load", "flushdb", "flushdb", null)]
    [InlineData("repl-diskless-load", "flush-before-load", "flush-before-load", null)]
    [InlineData("cluster-slot-stats-enabled", "net CPU", "cpu net", null)]
    [InlineData("cluster-slot-stats-enabled", "net cpu mem", "yes", null)]
    [InlineData("maxmemory-policy", "allkeys-lrm", "allkeys-lrm", null)]
    [InlineData("maxmemory-policy", "volatile-lrm", "volatile-lrm", null)]
    [InlineData("notify-keyspace-events", "VocKEA", "AocKEV", null)]
    [InlineData("io-threads", "256", "256", null)]
    [InlineData("locale-collate", "de_DE.UTF-8", "de_DE.UTF-8", "has no effect")]
    public void A_value_of_a_newer_server_works_or_causes_a_warning(string name, string value, string shown, string? warning)
    {
        ConfigLoader loader = Load($"{name} {value}");
        Assert.Null(loader.Error);
        Assert.Equal(shown, loader.Options.GetText(NodeOptions.Find(name)!));
        if (warning is null) Assert.Empty(loader.Warnings);
        else Assert.Contains(warning, Assert.Single(loader.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("maxmemory 1gb # limit", "Comments need a line of their own")]
    [InlineData("maxmemory 1gb\t#it's the limit", "Comments need a line of their own")]
    [InlineData("bind 127.0.0.1 # local", "Comments need a line of their own")]
    [InlineData("save 60 1 # often", "Comments need a line of their own")]
    [InlineData("port\u00A07000", "invisible character U+00A0")]
    [InlineData("maxmemory 1Gi", "write 1gb")]
    [InlineData("repl-backlog-size 64MiB", "write 64mb")]
    [InlineData("cluster-durable yes", "--cluster durability HOST:PORT on")]
    [InlineData("save \u201C\u201D", "typographic quotes")]
    [InlineData("cluster-announce-ip \"10.0.0.1 \"", "must be an IP address or a hostname")]
    public void An_error_names_its_cause(string line, string cause) => Assert.Contains(cause, Load(line).Error, StringComparison.Ordinal);

    [Theory]
    [InlineData("\0r\0e\0q", "has zero bytes")]
    [InlineData("port 1\n\uFEFFrequirepass secret", "has a byte order mark")]
    [InlineData("requirepass secret\u001a", "ends with Ctrl-Z")]
    public void Text_that_would_be_misread_is_refused_from_every_source(string text, string cause)
    {
        _files["a.conf"] = text;
        Assert.Contains($"'main.conf' {cause}", Load(text).Error, StringComparison.Ordinal);
        Assert.Contains($"'a.conf' {cause}", Load("include a.conf").Error, StringComparison.Ordinal);
        Assert.Contains($"'-' {cause}", Load("", text).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_pattern_without_a_match_causes_a_warning() =>
        Assert.Equal("No configuration file matches the pattern 'none/*'.", Assert.Single(Load("include none/*").Warnings));

    [Fact]
    public void A_relative_include_after_dir_is_looked_for_there_first()
    {
        (_files["/data/a.conf"], _files["a.conf"], _files["b.conf"]) = ("port 1", "port 2", "hz 3");
        NodeOptions options = Load("dir /data\ninclude a.conf\ninclude b.conf").Options;
        Assert.Equal((1, 3), (options.Port, options.Hz));
    }

    [Fact]
    public void The_standard_input_does_not_continue_the_last_line_of_the_file() =>
        Assert.Equal("secret", Load("# no line end", input: "requirepass secret").Options.RequirePass);

    [Theory]
    [InlineData("rename-command GET a\nrename-command a b", null)]
    [InlineData("rename-command VADD \"\"", null)]
    [InlineData("rename-command GET a\nrename-command SET a", "Target command name already exists")]
    [InlineData("rename-command GET \"\"\nrename-command GET a", "No such command")]
    public void Each_renaming_sees_those_before_it(string lines, string? error)
    {
        if (error is null) Assert.Null(Load(lines).Error);
        else Assert.Contains(error, Load(lines).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_a_rewritten_file_may_replace_an_included_user()
    {
        _files["users.conf"] = "user a on";
        Assert.Contains("Duplicate user", Load("include users.conf\nuser a off").Error, StringComparison.Ordinal);
        foreach (string lines in (string[])["include users.conf\nuser a off", "user a off\ninclude users.conf"])
            Assert.Equal(["a", "off"], Assert.Single(Load($"{lines}\n{ConfigRewriter.Marker}").Options.Users));
    }

    [Fact]
    public void Rewriting_leaves_unchanged_options_to_included_files()
    {
        _files["more.conf"] = "requirepass secret\nsave 60 1";
        Assert.Equal("include more.conf\n", ConfigRewriter.Rewrite("include more.conf\n", Load("include more.conf").Options, null));
    }

    [Fact]
    public void Whatever_values_are_set_a_rewritten_configuration_loads_with_them()
    {
        string[] values =
        [
            "", "0", "1", "77", "4096", "3gb", "5%", "yes", "no", "a b", "a\nport 1", "a\rb", "\"", "'", "\\", "#", "a #b", "gr\uDCFCn",
            "é", "\0", "60 1 5 10", "host 7000", "a\"\nb 7000", "no one", "KEA", "cpu net", "save now", "10.0.0.1", "::1", "50 99.9",
            "pubsub 1mb 1kb 3", "1 2 3",
        ];
        var random = new SeededRandom(35);
        for (int round = 0; round < 40; round++)
        {
            NodeOptions before = Scrambled(new NodeOptions()), included = Scrambled(new NodeOptions());
            _files["more.conf"] = ConfigRewriter.Rewrite("", included, null);
            string text = ConfigRewriter.Rewrite("", before, null) + "include more.conf\n";
            for (int restart = 0; restart < 2; restart++)
            {
                NodeOptions options = Scrambled(Loaded(text));
                text = TextFile.Read(LosslessUtf8.GetBytes(ConfigRewriter.Rewrite(text, options, null)));
                NodeOptions again = Loaded(text);
                foreach (OptionRow row in NodeOptions.Rows)
                    Assert.Equal($"{row.Name} {options.GetText(row)}", $"{row.Name} {again.GetText(row)}");
                Assert.Equal(text, ConfigRewriter.Rewrite(text, again, null));
            }
        }

        // Left out: options that contradict others, that loading adjusts, or that count for one start.
        NodeOptions Scrambled(NodeOptions options)
        {
            foreach (OptionRow row in NodeOptions.Rows)
            {
                if (row.Name is "cluster-enabled" or "maxclients-reserved" or "hz" or "cluster-single-shard" or "primary-port"
                    or "primary-port-plain" or "sentinel-port" or "damaged-files" or "client-ports-managed" or "tls-cert-refused"
                    or "cluster-single-voter" or "machine-stopping" || random.Below(2) == 0) continue;
                string[] choices = [.. values, .. row.Keywords, row.DefaultText];
                for (int tries = 0; tries < 20 && options.Set(row, choices[random.Below(choices.Length)]) is not null;) tries++;
            }

            return options;
        }
    }

    private NodeOptions Loaded(string text)
    {
        ConfigLoader loader = Load(text);
        Assert.Null(loader.Error);
        return loader.Options;
    }

    private ConfigLoader Load(string text, string? input = null)
    {
        _files["main.conf"] = text;
        return ConfigLoader.Load(new ConfigSources
        {
            Path = "main.conf",
            StandardInput = input,
            Read = name => name.Contains('*', StringComparison.Ordinal) ? []
                : [new ConfigFileText(name, _files.GetValueOrDefault(name), "missing") { IsMissing = !_files.ContainsKey(name) }],
            CommandExists = name => name is "GET" or "SET",
            CommandIsMissing = name => name == "VADD",
        });
    }
}
