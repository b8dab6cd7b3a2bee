using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.Json;
using Hexad.Core;
using Hexad.Options;
using Xunit;

namespace Hexad.Options.Tests;

/// <summary>Loading configurations: files, includes, the command line, and error messages.</summary>
public sealed class LoadTests
{
    internal static string Data(string name)
    {
        using StreamReader reader = new(typeof(LoadTests).Assembly.GetManifestResourceStream(name)!);
        if (name is "hexad.conf" or "configuration.md") return reader.ReadToEnd();
        // The errors of Redis 7.0 lack the keywords and limits of newer servers.
        return reader.ReadToEnd()
            .Replace("io-threads 200", "io-threads 300", StringComparison.Ordinal)
            .Replace("between 1 and 128", "between 1 and 256", StringComparison.Ordinal)
            .Replace("nosave, now, force", "nosave, now, force, safe, failover", StringComparison.Ordinal)
            .Replace("ttl, allkeys-lru, allkeys-lfu, allkeys-random,",
                "ttl, volatile-lrm, allkeys-lru, allkeys-lfu, allkeys-random, allkeys-lrm,", StringComparison.Ordinal);
    }

    private static ConfigLoader Load(string text, params (string Path, string Text)[] others) => ConfigLoader.Load(new ConfigSources
    {
        Path = "main.conf",
        Read = name =>
        {
            if (name == "main.conf") return [new ConfigFileText("/etc/main.conf", text, null)];
            if (name.Contains('*', StringComparison.Ordinal))
                return [.. others.Where(o =>
                    o.Path.StartsWith(name[..name.IndexOf('*', StringComparison.Ordinal)], StringComparison.Ordinal))
                    .Select(o => new ConfigFileText(o.Path, o.Text, null))];
            foreach ((string path, string content) in others)
            {
                if (path == name) return [new ConfigFileText(path, content, null)];
            }

            return [new ConfigFileText(name, null, "No such file or directory")];
        },
    });

    private static IEnumerable<(string Case, string Expected)> Recorded(string file)
    {
        foreach (string block in ("\n" + Data(file)).Split("\n== ", StringSplitOptions.RemoveEmptyEntries))
        {
            int end = block.IndexOf('\n', StringComparison.Ordinal);
            yield return (block[..end], block[(end + 1)..].TrimEnd('\n')
                .Replace("(Redis 7.0.15)", $"(Redis {Versions.Redis})", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("no", "", false)]
    [InlineData("no", "protected-mode yes", true)]
    [InlineData("", "", true)]
    [InlineData("off", "", null)]
    public void A_variable_changes_only_the_default_of_protected_mode(string variable, string line, bool? isOn)
    {
        var loader = ConfigLoader.Load(new ConfigSources { DefaultProtectedMode = variable, CommandLine = line, Read = _ => [] });
        Assert.Equal(isOn, loader.Error is null ? loader.Options.ProtectedMode : null);
    }

    [Fact]
    public void A_fault_in_a_file_is_reported_as_the_real_server_does()
    {
        int compared = 0;
        foreach ((string lines, string expected) in Recorded("file-errors-7.0.15.txt"))
        {
            string? error = Load(lines.Replace("\\n", "\n", StringComparison.Ordinal)).Error;
            if (lines.StartsWith("rename-command", StringComparison.Ordinal))
                continue; // needs the table of commands, see below
            Assert.True(error is not null, lines);
            string advised = expected.Replace("not in sentinel mode", "not in sentinel mode. Hexad needs no sentinel.conf: the nodes of a "
                + "single shard answer as sentinels (cluster-single-shard yes, sentinel-port; see docs/operations/single-shard.md)",
                StringComparison.Ordinal);
            Assert.Equal(advised.Replace("KEtmdn", "KEtmdnocaSTIV", StringComparison.Ordinal),
                error.Replace("(in /etc/main.conf)\n", "", StringComparison.Ordinal).Trim('\n'));
            compared++;
        }

        Assert.True(compared > 40);
    }

    [Fact]
    public void A_fault_on_the_command_line_is_reported_as_the_real_server_does()
    {
        foreach ((string json, string expected) in Recorded("argument-errors-7.0.15.txt"))
        {
            ServerArguments arguments = ServerArguments.Parse(JsonSerializer.Deserialize<string[]>(json));
            ConfigLoader loader = ConfigLoader.Load(new ConfigSources { CommandLine = arguments.Lines, Read = _ => [] });
            Assert.Equal(expected, loader.Error?.Replace("(on the command line)\n", "", StringComparison.Ordinal).Trim('\n'));
        }
    }

    [Fact]
    public void Users_are_checked_where_the_rules_are_known_and_each_is_defined_once()
    {
        string? Fault(string line) => ConfigLoader.Load(new ConfigSources
        {
            CommandLine = "user alice on >secret\n" + line,
            UserFault = words => words[^1] == "+nosuch" ? $"no command for {words[0]}" : null,
            Read = _ => [],
        }).Error;

        Assert.Null(Fault("user bob on +get ~*"));
        Assert.Contains("at line 3\n>>> 'user bob on +nosuch'\nno command for bob\n", Fault("user bob on +nosuch"),
            StringComparison.Ordinal);
        Assert.Contains("Error in user declaration 'alice': Duplicate user found.", Fault("user alice off"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("user alice on >secret\nuser alice >secret", "user alice (redacted)")]
    [InlineData("requirepass my secret", "requirepass (redacted) (redacted)")]
    public void A_fault_does_not_show_passwords(string text, string shown) =>
        Assert.Contains($">>> '{shown}'\n", Load(text).Error, StringComparison.Ordinal);

    [Fact]
    public void A_fault_on_the_command_line_is_not_blamed_on_the_file()
    {
        ConfigLoader loader = ConfigLoader.Load(new ConfigSources
        {
            Path = "/etc/main.conf",
            CommandLine = "maxmemmory \"1gb\"\n",
            Read = path => [new ConfigFileText(path, "port 1\n", null)],
        });
        Assert.EndsWith("(on the command line)\n", loader.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("maxclients 5\nmaxclients-reserved 8", "maxclients-reserved (8) must be less than maxclients (5)")]
    [InlineData("maxclients-reserved 8\nmaxclients 9", null)]
    public void Reserved_connections_leave_some_for_the_others(string text, string? error)
    {
        if (error is null) Assert.Null(Load(text).Error);
        else Assert.Contains(error, Load(text).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_misspelt_option_suggests_the_right_one() =>
        Assert.Contains("Bad directive or wrong number of arguments\nDid you mean 'port'?\n", Load("prot 1").Error,
            StringComparison.Ordinal);

    [Fact]
    public void The_file_is_named_beside_the_line()
    {
        string error = Load("port 1\ninclude other.conf\n", ("other.conf", "timeout 3\nbad line\n")).Error!;
        Assert.Contains("at line 2\n>>> 'bad line'\nBad directive or wrong number of arguments\n(in other.conf)", error,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("whole-7.0.15.conf")]
    [InlineData("whole-7.2.6.conf")]
    public void A_whole_configuration_of_a_real_server_loads(string name)
    {
        ConfigLoader loader = Load(Data(name));
        Assert.Null(loader.Error);
        NodeOptions options = loader.Options;
        Assert.Equal("/tmp/hexad test.sock", options.UnixSocket);
        Assert.Equal(448u, options.UnixSocketMode);
        Assert.Equal(100UL << 20, options.MaxMemoryBytes);
        Assert.Equal(-5, options.MaxMemoryClientsBytes);
        Assert.Equal(1, options.Databases);
        Assert.Equal(ShutdownModes.NoSave | ShutdownModes.Force, options.ShutdownOnSigint.Ways);
        Assert.Equal([("CONFIG", "")], options.RenamedCommands);
        Assert.Equal("default", options.Users.Single()[0]);
        Assert.Equal(loader.Warnings.Count, loader.Warnings.Distinct().Count());
        Assert.DoesNotContain(loader.Warnings, w => w.Contains("'io-threads'", StringComparison.Ordinal));
        Assert.Contains(loader.Warnings, w => w.Contains("my_module.so", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("bind \"\"", "")]
    [InlineData("bind \"\" \"\"", "")]
    [InlineData("bind ::1 \"\"", "::1")]
    public void An_empty_argument_of_bind_names_no_address(string line, string address) =>
        Assert.Equal(address.Length == 0 ? [] : [address], Load(line).Options.Bind.Addresses);

    [Fact]
    public void Later_lines_win_and_save_lines_add_up()
    {
        NodeOptions options = Load("port 1\nPORT 2\nsave 60 1\nsave 5 10\nbind 10.0.0.1 -::1\n").Options;
        Assert.Equal(2, options.Port);
        Assert.Equal([new SaveRule(60, 1), new SaveRule(5, 10)], options.Save.Rules);
        Assert.Equal(["10.0.0.1", "-::1"], options.Bind.Addresses);
        Assert.Equal("3600 1 300 100 60 10000", Load("port 1").Options.Save.Format());
        Assert.Empty(Load("save \"\"").Options.Save.Rules);
        Assert.Equal([new SaveRule(7, 8)], Load("save 60 1\nsave \"\"\nsave 7 8").Options.Save.Rules);
        Assert.Equal([new SaveRule(7, 8), new SaveRule(9, 1)], Load("save \"7 8 9 1\"").Options.Save.Rules);
    }

    [Fact]
    public void A_pattern_includes_each_match_and_one_that_matches_nothing_is_no_fault()
    {
        ConfigLoader loader = Load("include conf.d/*.conf\ninclude none/*\n", ("conf.d/a.conf", "port 1"),
            ("conf.d/b.conf", "port 2\ntimeout 9"));
        Assert.Null(loader.Error);
        Assert.Equal((2, 9), (loader.Options.Port, loader.Options.ClientTimeoutSeconds));
        Assert.Equal("Fatal error, can't open config file 'gone.conf': No such file or directory\n", Load("include gone.conf").Error);
    }

    [Fact]
    public void Files_that_include_themselves_come_to_an_end() =>
        Assert.Contains("Too many nested include directives", Load("include loop.conf", ("loop.conf", "include loop.conf")).Error,
            StringComparison.Ordinal);

    [Fact]
    public void A_renamed_command_must_exist_and_its_new_name_must_be_free()
    {
        static string? Error(string line) =>
            ConfigLoader.Load(new ConfigSources { CommandLine = line, Read = _ => [], CommandExists = n => n is "GET" or "SET" }).Error;
        Assert.Contains("\nNo such command in rename-command\n", Error("rename-command NOPE x"), StringComparison.Ordinal);
        Assert.Contains("\nTarget command name already exists\n", Error("rename-command GET SET"), StringComparison.Ordinal);
        Assert.Null(Error("rename-command GET \"\""));
        Assert.Null(Error("rename-command SET store\nrename-command GET SET"));
    }

    [Fact]
    public void Options_of_newer_servers_are_accepted()
    {
        ConfigLoader loader = Load("server-cpulist 0\nrepl-mptcp yes");
        Assert.Equal("0", loader.Options.ServerCpuList);
        Assert.Equal("Option 'repl-mptcp' has no effect in Hexad.", Assert.Single(loader.Warnings));
    }

    [Fact]
    public void Only_a_pending_option_that_is_changed_is_warned_of_and_only_once()
    {
        Assert.Empty(Load("appendonly no\njemalloc-bg-thread yes").Warnings);
        string warning = Assert.Single(Load("jemalloc-bg-thread no\njemalloc-bg-thread no").Warnings);
        Assert.Equal("Option 'jemalloc-bg-thread' has no effect yet: Hexad does not support jemalloc.", warning);
    }

    [Fact]
    public void Arguments_become_files_and_lines()
    {
        ServerArguments both = ServerArguments.Parse(
            ["a.conf", "c.conf", "-", "--port", "7000", "--save", "", "--bind", "127.0.0.1", "::1", "--loglevel verbose"]);
        Assert.Equal(["a.conf", "c.conf"], both.Files);
        Assert.True(both.StandardInput);
        Assert.Equal("port \"7000\" \nsave \"\" \nbind \"127.0.0.1\" \"::1\" \nloglevel verbose ", both.Lines);
        Assert.Null(ServerArguments.Parse(["a.conf"]).Lines);
        ServerArguments wrong = ServerArguments.Parse(["a.conf", "loglevel", "verbose", "--maxmemory '700mb'"]);
        Assert.Equal(["a.conf"], wrong.Files);
        Assert.Equal("\"loglevel\" \"verbose\" \nmaxmemory '700mb' ", wrong.Lines);
        Assert.Equal("save \"\"", ServerArguments.Parse(["--save"]).Lines);
        NodeOptions options = ConfigLoader.Load(new ConfigSources { CommandLine = both.Lines, Read = _ => [] }).Options;
        Assert.Equal((7000, "", "127.0.0.1 ::1", Verbosity.Verbose),
            (options.Port, options.Save.Format(), options.Bind.Format(), options.LogLevel));
    }
}
