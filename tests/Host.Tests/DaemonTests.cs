using System;
using System.IO;

using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>What a script can rely on when <c>daemonize yes</c> has returned.</summary>
public sealed class DaemonTests : IDisposable
{
    private const string Prelude = """
        set -e; hexad=$1; port=$3; cd "$2"
        trap 'for file in $(find . -name "*.pid"); do kill -9 $(cat $file) || true; done' EXIT
        await() { for i in $(seq 600); do if "$@"; then return; fi; sleep 0.05; done; echo "timeout: $*"; exit 1; }
        has_ended() { ! grep -qs '^State:.[^Z]' /proc/$1/status; }
        start() { name=$1; shift; "$hexad" server "$@" --bind 127.0.0.1 --pidfile $name.pid --daemonize yes 2>&1; }
        cli() { "$hexad" cli -p $port "$@"; }
        fill() {
          start first --port $port; seq $1 | sed 's/.*/set k& v/' | cli > /dev/null
          pid=$(cat first.pid); cli shutdown save; await has_ended $pid
        }

        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-daemon-").FullName;

    public void Dispose() => Shell.Run("/bin/rm", ["-rf", _folder]);

    [Fact]
    public void The_next_command_finds_the_data_loaded() => Assert.Equal("100\nprocess_supervised:no\r\n", Run("""
        fill 100
        start slow --port $port --key-load-delay 5000
        cli dbsize; cli info server | grep process_supervised
        """));

    [Fact]
    public void All_nodes_of_the_process_are_ready() => Assert.Equal("100\n", Run("""
        fill 100
        mkdir empty; printf 'port %s\ndir empty\n' $((port + 1)) > a.conf; printf 'port %s\nkey-load-delay 5000\n' $port > b.conf
        start both a.conf b.conf
        cli dbsize
        """));

    [Fact]
    public void A_server_that_ends_leaves_the_pid_file_of_the_next() => Assert.Equal("1\n", Run("""
        start one --port $port; cli set k v > /dev/null
        old=$(cat one.pid); cp one.pid old.pid; kill -STOP $old
        is_replaced() { grep -qvx $old one.pid; }
        start one --port $port & await is_replaced
        kill -TERM $old; kill -CONT $old; wait; await has_ended $old; rm old.pid
        cli info server | grep -c "^process_id:$(cat one.pid).$"
        """));

    [Fact]
    public void A_pid_file_that_a_full_disk_has_left_empty_is_deleted() => Assert.Equal("deleted\n", Run("""
        start one --port $port; pid=$(cat one.pid); : > one.pid
        cli shutdown; await has_ended $pid
        test -e one.pid || echo deleted
        """));

    [Fact]
    public void A_long_load_goes_on_in_the_background() => Assert.Equal("loading:1\r\n", Run("""
        fill 5000
        start slow --port $port --key-load-delay 100000 --loading-process-events-interval-bytes 1024
        cli info persistence | grep ^loading:
        """));

    [Fact]
    public void A_failed_start_is_printed_and_ends_with_0_as_in_Redis() => Assert.Matches(
        @"^The server has stopped during its start\. Port \d+: .*Address already in use.*\nPONG\n$", Run("""
        start first --port $port
        mkdir other; start second --port $port --dir other
        "$hexad" server --port $port --bind 127.0.0.1 --dir other --pidfile third.pid --daemonize yes 2>/dev/full
        cli ping
        """));

    [Fact]
    public void A_refusal_ends_with_1_although_it_cannot_be_printed() => Assert.Equal("1\n", Run("""
        "$hexad" server --port $port --dir missing --daemonize yes 2>/dev/full || echo $?
        """));

    [Fact]
    public void A_failed_start_names_its_node_and_the_cause_without_a_log() => Assert.Matches(@"b\.conf: .*dump\.rdb.* / ", Run("""
        mkdir a b; echo REDIS0011xx > b/dump.rdb
        printf 'port %s\ndir a\n' $((port + 1)) > a.conf; printf 'port %s\ndir b\n' $port > b.conf
        start both a.conf b.conf
        await test ! -e a/both.pid
        """));

    [Fact]
    public void A_daemon_that_is_killed_in_its_start_is_reported() => Assert.Contains("has stopped during its start", Run("""
        fill 5000
        start slow --port $port --key-load-delay 100000 &
        await test -s slow.pid
        kill -9 $(cat slow.pid); rm slow.pid; wait
        """), StringComparison.Ordinal);

    [Fact]
    public void A_daemon_without_a_free_descriptor_saves_when_it_stops()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/prlimit"), "This needs prlimit");
        Assert.Equal("v\n", Run("""
            start first --port $port --save '3600 1'; cli set k v > /dev/null; cli save > /dev/null; cli set late v > /dev/null
            pid=$(cat first.pid)
            timeout 30 bash -c 'for i in $(seq 200); do exec {fd}<>/dev/tcp/127.0.0.1/$0; done; echo PING >&$fd; read -r pong <&$fd
              prlimit --pid $1 --nofile=128; echo SHUTDOWN >&$fd; cat <&$fd' $port $pid
            await has_ended $pid
            start second --port $port; cli get late
            """));
    }

    private string Run(string script)
    {
        Outcome outcome = Shell.Run("/bin/sh", ["-c", Prelude + script, "sh", SourceTree.Hexad, _folder, $"{FreePorts.Take(2)}"]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return outcome.Output;
    }
}
