using Hexad.Client;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>The help of the command line.</summary>
internal static class UsageText
{
    /// <summary>All options, for a program of this name.</summary>
    public static string Of(string program) => Sending(program) + Looking(program);

    private static string Sending(string program) =>
        $"""
        redis-cli {Versions.Redis} (Hexad {Versions.Hexad})

        Usage: {program} [OPTIONS] [cmd [arg [arg ...]]]

        Without a command, {program} starts in interactive mode. Type "help" there for help on commands.

        Connection
          -h <host>              Hostname or address of the server (default: 127.0.0.1).
          -p <port>              Port of the server (default: 6379).
          -s <path>              Connect to this Unix socket instead of a host and port.
          -u <uri>               Connect to a URI: redis://[[user:]password@][host[:port]][/db]
                                 (rediss://… connects with TLS).
          -a, --pass <password>  Password. It is safer to set the environment variable REDISCLI_AUTH instead.
          --user <name>          Username that belongs to the password.
          --askpass              Ask for the password instead of reading it from the command line.
          --no-auth-warning      Do not warn about a password on the command line.
          -n <db>                Number of the database to select.
          --name <name>          Name of the connection, as CLIENT LIST shows it.
          -2, -3                 Use the RESP2 or the RESP3 protocol.
          -c                     Cluster mode: follow MOVED and ASK redirections.
        {TlsArguments.Help(indent: 2, width: 27)}
        Commands and input
          --wait <sec>           Wait up to this long for a server that is starting or a cluster that is down.
                                 With --cluster check, doctor, lag or backup-check: wait until it passes.
          --wait-for <text>      Repeat the command until its reply has this text, for --wait or 60 seconds.
          -r <count>             Run the command this many times (-1: until interrupted).
          -i <seconds>           Interval between repetitions, such as 0.1. --scan and --stat wait this long after each
                                 step; --bigkeys, --memkeys, --keystats and --hotkeys after every 100 SCAN commands.
          -x                     Read the last argument of the command from standard input.
          -X <tag>               Replace the argument <tag> of the command with standard input.
          --quoted-input         Treat arguments as quoted strings: "a\x00b" is 3 bytes long.
          --eval <file>          Run a Lua script: --eval file key1 key2 , arg1 arg2
          --ldb                  Debug the script of --eval. Its changes are dropped.
          --ldb-sync-mode        Debug the script of --eval, and keep its changes.
          --pipe                 Send raw RESP commands from standard input as fast as possible.
          --pipe-timeout <sec>   Seconds that --pipe waits for the last reply (default: 30, 0: no limit).

        Output
          --raw                  Print replies unformatted (default if the output is not a terminal).
          --no-raw               Print replies formatted, even if the output is not a terminal.
          --csv, --json          Print replies as CSV or JSON. JSON uses RESP3 unless -2 is given.
          --quoted-json          Print replies as JSON with only printable ASCII characters.
          -d <text>              Separator between the elements of unformatted replies (default: newline).
          -D <text>              Separator between unformatted replies (default: newline).
          --show-pushes <yes|no> Whether to print push messages (default: yes if the output is a terminal).
          -e                     Return an exit code other than 0 if a command fails.


        """;

    private static string Looking(string program) =>
        $"""
        Monitoring and analysis
          --stat                 Print server statistics every second (-i changes the interval).
          --latency              Measure the latency of PING until interrupted (for one second if the output is not a
                                 terminal).
          --latency-history      Like --latency, but start a new line every 15 seconds (-i changes the interval).
          --latency-dist         Show the latency of PING as a spectrum of colors (--mono: shades of gray).
          --intrinsic-latency <sec>  Measure for this many seconds how long the system interrupts a running process.
          --scan                 List all keys. Options: --pattern <glob>, --quoted-pattern <text>, --count <n>.
          --changes              Print the stream of changes as lines of JSON until interrupted. Options: --pattern <glob>,
                                 --since <time> (a date, 15m, a position or oldest: prints what has changed, and ends).
          --bigkeys, --memkeys   Find the largest key of each type, by number of elements or by memory usage.
          --memkeys-samples <n>  Like --memkeys, but sample this many elements of each key.
          --keystats             Report the memory and length of all keys: the largest, their distribution, totals for each type.
          --keystats-samples <n> Like --keystats, but sample this many elements of each key.
          --top <n>              List this many of the largest keys with --keystats (default: 10).
          --cursor <n>           Begin --keystats at this cursor, which an interrupted scan prints.
          --hotkeys              Find the most frequently accessed keys (needs an LFU maxmemory-policy).
          --replica              Connect as a replica and print the commands that the primary sends.
          --rdb <file>           Save an RDB file of the server's dataset locally ("-": standard output).
          --functions-rdb <file> Like --rdb, but with only the functions.
          --lru-test <keys>      Simulate a cache in which 20% of the keys receive 80% of the requests.

        Cluster management
          --cluster <command> [arguments] [options]
                                 Create, check, fix and change a cluster. --cluster help lists the commands.

        Other
          --verbose              Print more details.
          --help                 Print this help.
          --version              Print the version.

        Examples
          cat photo.jpg | {program} -x set photo
          {program} -r 100 -i 1 info | grep used_memory_human:
          {program} --scan --pattern 'user:*'
          {program} -c -h 127.0.0.1 -p 6379


        """;
}
