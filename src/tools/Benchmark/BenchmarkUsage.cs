using Hexad.Client;

namespace Hexad.Benchmark;

/// <summary>The help of the program.</summary>
internal static class BenchmarkUsage
{
    internal static string Of(string program) => $$"""
        Usage: {{program}} [OPTIONS] [COMMAND ARGS...]

        Connection:
         -h <hostname>      Hostname or address of the server (default 127.0.0.1)
         -p <port>          Port of the server (default 6379)
         -s <socket>        Connect to this Unix socket instead of a host and port
         -u <uri>           Connect to a URI: redis://user:password@host:port/dbnum
                            (rediss://… connects with TLS)
         -a <password>      Password for AUTH (default: the environment variable REDISCLI_AUTH)
         --user <username>  Username for AUTH; needs a password
         --dbnum <db>       Number of the database to select (default 0)
         -3                 Use the RESP3 protocol
         --cluster          Cluster mode: distribute the clients over all primaries.
                            If you specify a command, its key must contain {tag}.
        {{TlsArguments.Help(indent: 1, width: 27)}}
        Load:
         -c <clients>       Number of parallel connections (default 50)
         -n <requests>      Total number of requests (default 100000)
         -d <size>          Size of each value in bytes (default 3)
         -P <numreq>        Number of requests per pipeline (default 1: no pipelining)
         -k <boolean>       1: keep connections open, 0: reconnect for each pipeline (default 1)
         -r <keyspacelen>   Replace __rand_int__ in each request with a random 12-digit number below this value.
                            Without -r, all requests use the same key.
         --seed <number>    Seed for the random numbers, to repeat a run
         --threads <num>    Number of threads that send requests
         -t <tests>         Run only these tests, separated by commas: ping_inline, ping_mbulk, set, get, incr, lpush,
                            rpush, lpop, rpop, sadd, hset, spop, zadd, zpopmin, lrange, mset, xadd, …
         -l                 Repeat the tests until interrupted
         -I                 Only open connections and keep them idle
         -x                 Read the last argument of the command from standard input
         --enable-tracking  Send CLIENT TRACKING ON before the tests

        Output:
         -q                 Print one line per test
         --csv              Print the results as CSV
         --help             Print this help
         --version          Print the version

        Specify a command after the options to measure that command instead of the standard tests. In its arguments,
        __data__ stands for a value of -d bytes:
           {{program}} -n 10000 -r 10000 -P 16 -d 100 set key:__rand_int__ __data__

        The first error reply ends the test, because the results would be wrong. -e and --precision are accepted, but
        have no effect.
        """;
}
