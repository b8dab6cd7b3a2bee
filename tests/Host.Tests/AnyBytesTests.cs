using System;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>
/// Bytes that are not UTF-8, and files from editors, on their way through the real programs. The tests are shell scripts, because .NET
/// cannot pass such arguments.
/// </summary>
public sealed class AnyBytesTests : IDisposable
{
    // A server in the background is stopped at the end, by its pid file. "ready" waits until it answers, with or without an error.
    private const string Prelude = """
        set -e; hexad=$1; port=$3; bus=$4; cd "$2"
        pw=$(printf 'gr\374\337e'); other=$(printf 'gr\344\366e'); pidfile=$PWD/pid
        trap 'test ! -f "$pidfile" || kill -9 $(cat "$pidfile")' EXIT
        options="--port $port --bind 127.0.0.1 --pidfile $pidfile --logfile log --daemonize yes"
        cli() { "$hexad" cli -p $port --no-auth-warning "$@"; }
        await() { for i in $(seq 600); do if "$@" >/dev/null 2>&1; then return; fi; sleep 0.05; done; echo "timeout: $*"; exit 1; }
        ready() { await cli ping; }

        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-bytes-").FullName;

    public void Dispose() => Shell.Run("/bin/rm", ["-rf", _folder]);

    [Theory]
    [InlineData("""printf 'requirepass %s\r' "$pw" > c; "$hexad" server c $options""")]
    [InlineData("""printf 'requirepass %s' "$pw" | "$hexad" server - $options""")]
    [InlineData("""printf 'requirepass %s' "$pw" | "$hexad" server /dev/stdin $options""")]
    [InlineData("""printf 'user default on >%s +@all' "$pw" > acl; "$hexad" server $options --aclfile acl""")]
    [InlineData(""" "$hexad" server $options --requirepass "$pw" """)]
    public void A_password_is_its_bytes_wherever_it_comes_from(string start) => Assert.Equal("OK\nWRONGPASS\n", Run(start + """

        ready
        cli --no-raw auth default "$pw"
        cli auth default "$other" | grep -o WRONGPASS
        """));

    [Fact]
    public void A_password_and_a_directory_survive_CONFIG_SET_GET_and_REWRITE() => Assert.Equal("same\nPONG\nPONG\nPONG\n1\n", Run("""
        mkdir "$pw"; cd "$pw"; : > c
        "$hexad" server c $options --appendonly yes; ready
        cli set k 1 >/dev/null
        cli config set requirepass "$pw" >/dev/null
        test "$(cli -a "$pw" config get requirepass | tail -1)" = "$pw" && echo same
        cli -a "$pw" config rewrite >/dev/null
        cli -a "$pw" shutdown; await test ! -f "$pidfile"
        cd ..; "$hexad" server "$pw/c"; ready
        (export REDISCLI_AUTH="$pw"; await cli -e get k; cli ping)
        echo "$pw" | cli --askpass ping
        cli -u "redis://default:gr%fc%dfe@127.0.0.1:$port" ping
        test -f "$pw/dump.rdb" && cli -a "$pw" get k
        """));

    [Fact]
    public void The_tools_send_the_bytes_that_they_are_given() => Assert.Equal(
        string.Concat(Enumerable.Repeat("\"gr\\xfc\\xdfe\"\n", 4)), Run("""
        "$hexad" server $options --requirepass "$pw" --cluster-enabled yes --cluster-port $bus; ready
        export REDISCLI_AUTH="$pw"
        cli cluster addslotsrange 0 16383 >/dev/null; await cli -e set a 1
        printf 'SET a %s\n' "$pw" | cli >/dev/null
        cli --cluster call 127.0.0.1:$port set b "$pw" >/dev/null
        printf %s "$pw" | cli -x --cluster call 127.0.0.1:$port set c >/dev/null
        "$hexad" benchmark -p $port -a "$pw" -n 1 -c 1 set d "$pw" >/dev/null
        printf 'GET a\nGET b\nGET c\nGET d\n' | cli --no-raw | sed '/^([0-9.]*s)$/d'
        """));

    [Fact]
    public void A_daemon_gets_an_empty_last_argument_and_the_client_reads_files_from_editors() => Assert.Equal("""
        errors: 0, replies: 1
        2
        3
        4
        5
        The input has zero bytes, as UTF-16 has
        The input has zero bytes, as UTF-16 has
        The lines of the input end with CR only
        it is not UTF-8

        """, Run("""
        "$hexad" server $options --rename-command MODULE "" --requirepass ""; ready
        printf '\357\273\277INCR n\r\n' | cli --pipe | tail -1
        printf '\357\273\277return redis.call("incr", "n")' > s.lua; cli --eval s.lua
        printf '\357\273\277INCR n\rINCR n\r' | cli
        printf '\377\376r\0e\0t\0u\0r\0n\0 \0005\0' > s.lua; cli --eval s.lua
        cli --pipe < s.lua 2>&1 | cut -d. -f1
        cli < s.lua 2>&1 | cut -d. -f1
        printf 'INCR n\rINCR n\r' | cli --pipe 2>&1 | cut -d. -f1
        cli --rdb "$pw" 2>&1 | grep -o 'it is not UTF-8'
        """));

    private string Run(string script)
    {
        int port = FreePorts.Take(2);
        Outcome outcome = Shell.Run("/bin/sh", ["-c", Prelude + script, "sh", SourceTree.Hexad, _folder, $"{port}", $"{port + 1}"]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return outcome.Output;
    }
}
