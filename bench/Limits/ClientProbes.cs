using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Bench.Limits;

/// <summary>The limits of requests, replies and connections.</summary>
internal static class ClientProbes
{
    private const string Input = "max query buffer length", Output = "output buffer limits";

    private static readonly string Megabyte = new('x', 1 << 20);

    public static IEnumerable<Probe> All =>
    [
        new("an argument", "", static trial =>
        {
            trial.Refused("invalid bulk length", "a long argument", static link => link.Raw("*2\r\n$4\r\nECHO\r\n$536870913\r\n"u8));
            trial.Refused("maximum allowed size", "SETRANGE", "k", "536870912", "x");
            trial.Refused("out of range", "SETBIT", "k", "4294967296", "1");
            trial.Prepare("SETRANGE", "k", "536870911", "x");
            trial.Refused("maximum allowed size", "APPEND", "k", "x");
        }),
        new("a client's requests", "--client-query-buffer-limit 64mb", static trial =>
        {
            trial.Closed(Input, ["RPUSH", "k", .. Enumerable.Repeat(Megabyte, 70)]);
            trial.Closed(Input, "a transaction", static link => Repeat(link, ["MULTI"], 70, "SET", "k", Megabyte));
            trial.Closed(Input, "a blocked client", static link => Repeat(link, ["BLPOP", "k", "0"], 70, "SET", "k", Megabyte));
        }),
        new("a client's replies", "", static trial =>
        {
            trial.Prepare("SET", "k", Megabyte);
            trial.Prepare("CONFIG", "SET", "client-output-buffer-limit", "normal 32mb 0 0");
            trial.Closed(Output, "replies that are not read", static link => Repeat(link, ["PING"], 64, "GET", "k"));
        }),
        new("a client's replies", "", static trial =>
        {
            trial.Prepare("SET", "k", Megabyte);
            trial.Closed(Output, "replies without a limit", static link => Repeat(link, ["PING"], 100_000, "GET", "k"));
        }) { CapMb = 1024 },
        new("one reply", "", static trial =>
        {
            trial.Prepare("SET", "k", Megabyte);
            trial.Prepare("ARSET", "a", "0", Megabyte);
            trial.Prepare("VADD", "v", "VALUES", "1", "1", Megabyte);
            trial.BelowUntilReply(["MGET", .. Enumerable.Repeat("k", 512)]);
            trial.Closed("one reply is too long", ["MGET", .. Enumerable.Repeat("k", 100_000)]);
            trial.BelowUntilReply(["ARMGET", "a", .. Enumerable.Repeat("0", 512)]);
            trial.Closed("one reply is too long", ["ARMGET", "a", .. Enumerable.Repeat("0", 100_000)]);
            trial.BelowUntilReply("VRANDMEMBER", "v", "-512");
            trial.Closed("one reply is too long", "VRANDMEMBER", "v", "-10000000");
        }),
        new("the reply of CLIENT LIST", "", static trial =>
        {
            using Connection named = trial.Connect();
            named.Call("CLIENT", "SETNAME", Megabyte[..1024]);
            string id = $"{named.Call("CLIENT", "ID").Integer}";
            trial.Prepare(["CLIENT", "LIST", "ID", .. Enumerable.Repeat(id, 20)]);
            trial.Refused("larger than 1 GB", ["CLIENT", "LIST", "ID", .. Enumerable.Repeat(id, 800_000)]);
        }) { CapMb = 1024 },
        new("the memory of all clients", "--maxmemory-clients 32mb", static trial =>
            trial.Closed("Evicting client", ["RPUSH", "k", .. Enumerable.Repeat(Megabyte, 70)])),
        new("connections", "--maxclients 20", static trial =>
        {
            List<Connection> open = [];
            Reply reply;
            do open.Add(trial.Connect());
            while (!(reply = open[^1].Call("PING")).IsError && open.Count < 100);
            trial.Expect(open.Count <= 21 && reply.Text == "ERR max number of clients reached", "a connection beyond the limit is refused");
            trial.Expect(open[0].Call("CONFIG", "SET", "maxclients", "100").Text == "OK", "the other connections go on");
            open.ForEach(static connection => connection.Dispose());
        }),
        new("random members", "", static trial =>
        {
            trial.Prepare("SADD", "s", "a");
            trial.Prepare("HSET", "h", "a", "1");
            trial.Prepare("ZADD", "z", "1", "a");
            trial.Prepare("VADD", "v", "VALUES", "1", "1", "a");
            foreach (string command in (string[])["srandmember", "hrandfield", "zrandmember", "vrandmember"])
                trial.Closed(Output, command, command[..1], "-10000001");
        }),
        new("users, and", "", static trial =>
            trial.Prepare(["ACL", "SETUSER", "u", .. Enumerable.Range(0, 100_000).SelectMany(static i => new[] { $"~k{i}", $"&c{i}" })])),
    ];

    private static void Repeat(Connection link, string[] first, int times, params string[] call)
    {
        link.Write(first);
        for (int i = 0; i < times; i++) link.Write(call);
    }
}
