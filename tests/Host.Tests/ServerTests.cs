using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using System.Threading;

using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The server program from outside: how it starts, what it says, and how it ends.</summary>
public sealed class ServerTests : IDisposable
{
    private readonly int _port = FreePorts.Take(3);
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-server-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string At(string name) => Path.Combine(_folder, name);

    private string Config(string name, params string[] lines)
    {
        File.WriteAllLines(At(name), ["bind 127.0.0.1", $"dir {_folder}", "save \"\"", .. lines]);
        return At(name);
    }

    [Fact]
    public void A_server_says_what_tools_look_for_serves_and_ends_in_order()
    {
        string config = Config("a.conf", $"port {_port}", "always-show-logo yes", $"pidfile {At("a.pid")}");
        using var server = new ServerUnderTest(null, "server", config);
        server.Expect("Running in standalone mode");
        server.Expect($"Port: {_port}");
        server.Expect($" PID: {server.Id}");
        server.Expect("Server initialized");
        Assert.StartsWith($"{server.Id}:M ", server.Expect("Ready to accept connections"));
        Assert.Equal($"{server.Id}\n", File.ReadAllText(At("a.pid")));
        Assert.Equal("+PONG\r\n", ServerUnderTest.Ask("127.0.0.1", _port, "PING"));
        server.Signal("TERM");
        server.Expect("Received SIGTERM scheduling shutdown");
        Assert.Equal(0, server.ExitCode());
        Assert.False(File.Exists(At("a.pid")));
    }

    [Fact]
    public void A_process_that_is_aborted_leaves_a_report()
    {
        using var server = new ServerUnderTest(null, "server", Config("a.conf", $"port {_port}"));
        server.Expect("Ready to accept connections");
        server.Signal("ABRT");
        server.Expect("crashed by signal: SIGABRT");
        server.Expect("Last commands, newest first:");
        server.Expect("# Clients");
        server.Expect("=== HEXAD BUG REPORT END ===");
        Assert.Equal(134, server.ExitCode());
    }

    [Fact]
    public void The_mode_and_port_are_logged_where_there_is_no_banner()
    {
        using var server = new ServerUnderTest(null, "server", Config("a.conf", $"port {_port}"));
        server.Expect($"Running mode=standalone, port={_port}.");
        server.Expect("Ready to accept connections");
        server.Signal("INT");
        server.Expect("Received SIGINT scheduling shutdown");
        Assert.Equal(0, server.ExitCode());
    }

    [Fact]
    public void The_portable_loop_is_chosen_on_the_command_line()
    {
        using var server = new ServerUnderTest(null, "server", Config("a.conf", $"port {_port}"), "--loop", "portable");
        server.Expect("Ready to accept connections");
        Assert.Equal("+PONG\r\n", ServerUnderTest.Ask("127.0.0.1", _port, "PING"));
        server.Signal("TERM");
        Assert.Equal(0, server.ExitCode());
    }

    [Fact]
    public void A_port_in_use_ends_the_start_with_a_message_and_code_1()
    {
        using var taken = new TcpListener(System.Net.IPAddress.Loopback, _port);
        taken.Start();
        using var server = new ServerUnderTest(null, "server", Config("a.conf", $"port {_port}", "bind 127.0.0.1 127.0.0.9"));
        server.Expect("Address already in use");
        server.Expect($"Failed listening on port {_port}");
        Assert.Equal(1, server.ExitCode());
        Assert.DoesNotContain("Ready to accept connections", server.Output(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_cannot_start_is_named_although_its_log_is_a_file()
    {
        using var taken = new TcpListener(System.Net.IPAddress.Loopback, _port);
        taken.Start();
        string good = Config("a.conf", "port 0", "unixsocket a.sock", "logfile a.log"), bad =
            Config("b.conf", $"port {_port}", "logfile b.log");
        using var server = new ServerUnderTest(null, "server", good, bad);
        server.Expect($"{bad}: Failed listening on port {_port}");
        Assert.Equal(1, server.ExitCode());
    }

    [Fact]
    public void An_append_only_file_is_not_repaired_while_a_node_writes_to_it()
    {
        string manifest = Path.Combine(_folder, "appendonlydir", "appendonly.aof.manifest");
        using (var server = new ServerUnderTest(null, "server", Config("a.conf", $"port {_port}", "appendonly yes")))
        {
            server.Expect("Ready to accept connections");
            AskUntilAnswered(_port);
            Assert.Equal("+OK\r\n", ServerUnderTest.Ask("127.0.0.1", _port, "SET k v"));
            using var refused = new ServerUnderTest(null, "check-aof", "--fix", manifest);
            refused.Expect($"A running node writes to {manifest}. Stop the node first.");
            Assert.Equal(1, refused.ExitCode());
            server.Signal("TERM");
            Assert.Equal(0, server.ExitCode());
        }

        using var check = new ServerUnderTest(null, "check-aof", "--fix", manifest);
        check.Expect("All AOF files and manifest are valid");
        Assert.Equal(0, check.ExitCode());
    }

    [Theory]
    [InlineData("no", true)]
    [InlineData("yes", false)]
    public void An_append_only_file_that_is_not_loaded_is_named(string appendOnly, bool isNamed)
    {
        Directory.CreateDirectory(At("appendonlydir"));
        using var server = new ServerUnderTest(null, "server", Config("a.conf", $"port {_port}", $"appendonly {appendOnly}"));
        server.Expect("Ready to accept connections");
        server.Signal("KILL");
        Assert.Equal(isNamed, server.Output().Contains($"{At("appendonlydir")} is not loaded", StringComparison.Ordinal));
    }

    [Fact]
    public void What_a_long_script_has_used_goes_back_to_the_system()
    {
        using var server = new ServerUnderTest(null, "server", "--port", $"{_port}", "--dir", At("."));
        server.Expect("Ready to accept connections");
        // The heap is collected while the script still uses all of it.
        const string Script = "local t={} for i=1,300 do t[i]=string.rep(tostring(i),300000) end for i=1,5e7 do end return #t";
        Assert.Equal(":300\r\n", ServerUnderTest.Ask("127.0.0.1", _port, $"EVAL \"{Script}\" 0"));
        Assert.True(SpinWait.SpinUntil(() => ResidentBytes() < 100_000_000, TimeSpan.FromSeconds(20)), $"{ResidentBytes()} bytes");

        long ResidentBytes() =>
            long.Parse(Regex.Match(ServerUnderTest.Ask("127.0.0.1", _port, "INFO memory"), @"used_memory_rss:(\d+)").Groups[1].Value);
    }

    [Theory]
    [InlineData("*1\r\n$5\r\nNOWAY\r\n", "ok_up_to=27", "appendonly.aof")]
    [InlineData("", "no timestamps up to 100", "--truncate-to-timestamp", "100", "appendonly.aof")]
    [InlineData("#TS:90\r\n", "Truncate nothing", "--truncate-to-timestamp", "100", "appendonly.aof")]
    public void The_append_only_file_is_checked_for_commands_and_times(string rest, string expected, params string[] arguments)
    {
        File.WriteAllText(At("appendonly.aof"), "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n" + rest);
        using var check = new ServerUnderTest(null, ["check-aof", .. arguments[..^1], At(arguments[^1])]);
        check.Expect(expected);
        Assert.Equal(expected == "Truncate nothing" ? 0 : 1, check.ExitCode());
    }

    [Theory]
    [InlineData("reshard", "trib reshard")]
    [InlineData("doctor", "status")]
    public void A_cluster_command_instead_of_a_program_points_to_the_cluster_tool(string typed, string meant)
    {
        using var program = new ServerUnderTest(null, typed);
        program.Expect($" {meant}'?");
        Assert.Equal(1, program.ExitCode());
    }

    [Fact]
    public void A_log_file_that_cannot_be_opened_is_named()
    {
        using var server = new ServerUnderTest(null, "server", Config("a.conf", $"port {_port}", "logfile /nosuch/a.log"));
        server.Expect("Can't open the log file '/nosuch/a.log': No such file or directory");
        Assert.Equal(1, server.ExitCode());
    }

    [Fact]
    public void A_bad_line_ends_the_start_with_file_line_and_reason()
    {
        string config = Config("a.conf", "prot 6379");
        using var server = new ServerUnderTest(null, "server", config);
        server.Expect("at line 4");
        server.Expect(">>> 'prot 6379'");
        server.Expect("Bad directive or wrong number of arguments");
        server.Expect(config);
        Assert.Equal(1, server.ExitCode());
    }

    [Fact]
    public void A_file_that_is_not_there_is_named()
    {
        using var server = new ServerUnderTest(null, "server", At("none.conf"));
        server.Expect($"can't open config file '{At("none.conf")}': No such file or directory");
        Assert.Equal(1, server.ExitCode());
    }

    [Fact]
    public void A_directory_instead_of_a_file_is_named()
    {
        using var server = new ServerUnderTest(null, "server", _folder);
        server.Expect($"can't open config file '{_folder}': Is a directory");
        Assert.Equal(1, server.ExitCode());
    }

    [Fact]
    public void One_process_runs_a_node_for_each_file()
    {
        string[] configs = [Config("a.conf", $"port {_port}"), Config("c.conf", $"port {_port + 1}")];
        using var server = new ServerUnderTest(null, "server", configs[0], configs[1]);
        server.Expect($"port={_port}.");
        server.Expect($"port={_port + 1}.");
        for (int i = 0; i < 2; i++) AskUntilAnswered(_port + i);
        server.Signal("TERM");
        Assert.Equal(0, server.ExitCode());
    }

    [Fact]
    public void A_node_waits_for_one_that_is_about_to_end()
    {
        var other = new FileStream(At("dump.rdb.lock"), FileMode.Create, FileAccess.ReadWrite, FileShare.None);
        using var server = new ServerUnderTest(null, "server", Config("a.conf", $"port {_port}", "save 3600 1"));
        // It has opened the file, and waits for the lock.
        Patience.Until(() => Directory.GetFiles($"/proc/{server.Id}/fd")
            .Any(file => new FileInfo(file).LinkTarget == other.Name), "the server wants the lock");
        // The other node has closed its connections, and still waits for a slow disk.
        Thread.Sleep(1500);
        other.Dispose();
        server.Expect("Ready to accept connections");
    }

    [Fact]
    public void Two_nodes_of_one_process_do_not_write_one_dump()
    {
        string[] configs = [Config("a.conf", $"port {_port}", "save 3600 1"), Config("c.conf", $"port {_port + 1}", "save 3600 1")];
        using var server = new ServerUnderTest(null, "server", configs[0], configs[1]);
        string line = server.Expect($"{At("dump.rdb")} belongs to another node");
        Assert.Contains($"127.0.0.1:{_port} (pid {server.Id})", line, StringComparison.Ordinal);
        Assert.Contains($"127.0.0.1:{_port + 1} (pid {server.Id})", line, StringComparison.Ordinal);
        Assert.Equal(1, server.ExitCode());
    }

    [Theory]
    [InlineData("--sentinel")]
    [InlineData("sentinel.conf", "--sentinel")]
    public void Sentinel_mode_is_refused_by_name(params string[] arguments)
    {
        using var server = new ServerUnderTest(null, ["server", .. arguments]);
        server.Expect("Sentinel mode is not available");
        Assert.Equal(1, server.ExitCode());
        using var program = new ServerUnderTest(null, "sentinel", At("sentinel.conf"));
        program.Expect("answer as sentinels on their sentinel-port");
        Assert.Equal(1, program.ExitCode());
    }

    [Fact]
    public void Standard_input_and_options_come_after_the_file()
    {
        using var server = new ServerUnderTest($"port {_port}\nloglevel verbose\n", "server", Config("a.conf", "port 1"), "-", "--logfile",
            At("log"));
        AskUntilAnswered(_port);
        server.Signal("TERM");
        Assert.Equal(0, server.ExitCode());
        Assert.Contains("Ready to accept connections", File.ReadAllText(At("log")));
    }

    [Fact]
    public void A_daemon_leaves_its_starter_and_can_be_found_by_its_pid_file()
    {
        string config = Config("a.conf", $"port {_port}", "daemonize yes", $"pidfile {At("a.pid")}", $"logfile {At("log")}");
        using var starter = new ServerUnderTest(null, "server", config);
        Assert.Equal(0, starter.ExitCode());
        AskUntilAnswered(_port);
        int daemon = int.Parse(File.ReadAllText(At("a.pid")));
        Assert.NotEqual(starter.Id, daemon);
        using (System.Diagnostics.Process process = System.Diagnostics.Process.GetProcessById(daemon))
        {
            try
            {
                // A session of its own: field 6 of stat is the session, which is the daemon's own id.
                Assert.Equal(daemon.ToString(), File.ReadAllText($"/proc/{daemon}/stat").Split(' ')[5]);
                Shell.Signal("TERM", daemon);
                Assert.True(process.WaitForExit(TimeSpan.FromSeconds(30)));
            }
            finally
            {
                if (!process.HasExited) process.Kill();
            }
        }

        Assert.Contains("Received SIGTERM", File.ReadAllText(At("log")));
    }

    [Theory]
    [InlineData("--version", "Redis server v=8.8", 0)]
    [InlineData("--help", "Usage:", 1)]
    [InlineData("--test-memory", "Hexad has no ", 1)]
    public void What_needs_no_node_is_answered_at_once(string argument, string text, int code)
    {
        using var server = new ServerUnderTest(null, "server", argument);
        server.Expect(text);
        Assert.Equal(code, server.ExitCode());
    }

    [Theory]
    [InlineData("maxmemory-policy allkeys-lru", "+get", "The configuration is valid.", 0)]
    [InlineData("maxmemroy-policy allkeys-lru", "+get", "Did you mean 'maxmemory-policy'?", 1)]
    [InlineData("maxmemory-policy allkeys-lru", "+@nothing", "+@nothing", 1)]
    public void A_configuration_is_checked_without_a_node(string line, string rule, string text, int code)
    {
        using var server = new ServerUnderTest(null, "server", "--check-config", Config("a.conf", line), "--user", "shop", rule);
        server.Expect(text);
        Assert.Equal(code, server.ExitCode());
    }

    [Fact]
    public void A_node_that_fails_leaves_a_report_of_what_it_did_and_ends_the_process()
    {
        using var server = new ServerUnderTest(null, "server", Config("a.conf", $"port {_port}", "enable-debug-command yes"));
        server.Expect("Ready to accept connections");
        Assert.Equal("", ServerUnderTest.Ask("127.0.0.1", _port, "DEBUG PANIC"));
        server.Expect("=== ASSERTION FAILED ===");
        server.Expect("------ STACK TRACE ------");
        server.Expect("Running command: debug, client");
        server.Expect("redis_version:");
        server.Expect("=== HEXAD BUG REPORT END ===");
        Assert.Equal(1, server.ExitCode());
    }

    [Fact]
    public void A_snapshot_file_is_checked_and_what_is_wrong_with_it_is_said()
    {
        // An empty file of version 10 with its checksum switched off, and the same cut short.
        byte[] empty = [.. "REDIS0010"u8, 0xFF, 0, 0, 0, 0, 0, 0, 0, 0];
        File.WriteAllBytes(At("good.rdb"), empty);
        File.WriteAllBytes(At("cut.rdb"), empty[..12]);
        using var good = new ServerUnderTest(null, "check-rdb", At("good.rdb"));
        good.Expect("RDB looks OK!");
        good.Expect("[info] 0 keys read");
        Assert.Equal(0, good.ExitCode());
        using var cut = new ServerUnderTest(null, "check-rdb", At("cut.rdb"));
        cut.Expect("--- RDB ERROR DETECTED ---");
        cut.Expect("Unexpected EOF");
        Assert.Equal(1, cut.ExitCode());
    }

    [Fact]
    public void A_snapshot_file_is_refused_if_a_node_would_refuse_a_value_and_a_long_value_is_one_key()
    {
        byte[] end = [0xFF, 0, 0, 0, 0, 0, 0, 0, 0];
        File.WriteAllBytes(At("twice.rdb"), [.. "REDIS0010"u8, 2, 1, (byte)'s', 2, 1, (byte)'m', 1, (byte)'m', .. end]);
        using var twice = new ServerUnderTest(null, "check-rdb", At("twice.rdb"));
        twice.Expect("Bad data format: the value of 's'");
        Assert.Equal(1, twice.ExitCode());
        // A list of 2^20 empty elements.
        File.WriteAllBytes(At("long.rdb"), [.. "REDIS0010"u8, 1, 1, (byte)'l', 0x80, 0, 0x10, 0, 0, .. new byte[1 << 20], .. end]);
        using var whole = new ServerUnderTest(null, "check-rdb", At("long.rdb"));
        whole.Expect("[info] 1 keys read");
        Assert.Equal(0, whole.ExitCode());
    }

    private static void AskUntilAnswered(int port)
    {
        var patience = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                string answer = ServerUnderTest.Ask("127.0.0.1", port, "PING");
                if (!answer.StartsWith("-LOADING ", StringComparison.Ordinal) || patience.Elapsed > TimeSpan.FromSeconds(30))
                {
                    Assert.Equal("+PONG\r\n", answer);
                    return;
                }
            }
            catch (SocketException) when (patience.Elapsed < TimeSpan.FromSeconds(30))
            {
            }

            // Another process starts; there is nothing to wait on but its port.
            Thread.Sleep(20);
        }
    }
}
