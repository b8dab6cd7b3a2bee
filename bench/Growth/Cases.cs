using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Bench.Growth;

/// <summary>Calls with many of something, by the number of these things.</summary>
internal static class Cases
{
    public static readonly (string Name, Func<int, IEnumerable<string[]>> Calls)[] All =
    [
        ("acl-keys", static n => [["ACL", "SETUSER", "u", .. Many("~k", n)], ["ACL", "LIST"]]),
        ("acl-channels", static n => [["ACL", "SETUSER", "u", .. Many("&c", n)]]),
        ("acl-passwords", static n => [["ACL", "SETUSER", "u", .. Many(">p", n), .. Many("<p", n)]]),
        ("acl-first-arguments", static n => [["ACL", "SETUSER", "u", .. Many("+select|", n)], ["ACL", "LIST"]]),
        ("acl-selectors", static n => [["ACL", "SETUSER", "u", .. Many("(+get ~k", n).Select(static rule => rule + ")")], ["ACL", "LIST"]]),
        ("acl-users", static n => [.. Each("u", n, static user => ["ACL", "SETUSER", user]), ["ACL", "DELUSER", .. Many("u", n)]]),
        ("stream-groups", static n =>
            [["XADD", "s", "1", "f", "v"], .. Each("g", n, static group => ["XGROUP", "CREATE", "s", group, "0"]), .. Copies("s")]),
        ("stream-consumers", static n =>
        [
            ["XGROUP", "CREATE", "s", "g", "0", "MKSTREAM"], .. Each("", n, static _ => ["XADD", "s", "*", "f", "v"]),
            .. Each("c", n, static name => ["XREADGROUP", "GROUP", "g", name, "COUNT", "1", "STREAMS", "s", ">"]), .. Copies("s"),
        ]),
        ("stream-fields", static n => [["XADD", "s", "1", .. Many("f", 2 * n)], ["XADD", "s", "2", .. Many("f", 2 * n)], .. Copies("s")]),
        ("hash-expiry", static n =>
        [
            ["HSETEX", "h", "EX", "1000", "FIELDS", $"{n}", .. Many("f", 2 * n)], .. Copies("h"),
            ["HGETDEL", "h", "FIELDS", $"{n}", .. Many("f", n)],
        ]),
        ("set-algebra", static n =>
            [.. Each("k", n, static key => ["SADD", key, key]), ["SADD", "a", .. Many("m", n)], ["SDIFF", "a", .. Many("k", n)]]),
        ("sorted-set-algebra", static n => [.. Each("k", n, static key => ["ZADD", key, "1", key]), ["ZUNION", $"{n}", .. Many("k", n)]]),
        ("functions", static n =>
        [
            ["FUNCTION", "LOAD", $"#!lua name=l\nlocal f = function() end for i = 1, {n / 4} do redis.register_function('f' .. i, f) end"],
            ["DEBUG", "RELOAD"],
        ]),
        ("script-constants", static n => [["EVAL", "local t = {} " + string.Join(" = 1 ", Many("t.a", n)) + " = 1", "0"]]),
        ("script-reply", static n => [["EVAL", $"local t = {{}} for i = 1, {10 * n} do t[i] = {{i, {{i}}}} end return t", "0"]]),
        ("tracking-prefixes", static n =>
            [["HELLO", "3"], ["CLIENT", "TRACKING", "ON", "BCAST", .. Many("p", n).SelectMany(static p => (string[])["PREFIX", p + ":"])]]),
        ("watch", static n => [["WATCH", .. Many("k", n)], ["FLUSHALL"], ["UNWATCH"]]),
        ("blocking", static n => [["BLPOP", .. Many("k", n), "0.01"]]),
        ("transaction", static n => [["MULTI"], .. Each("k", n, static key => ["SET", key, "1"]), ["EXEC"]]),
        ("config-patterns", static n => [["CONFIG", "GET", .. Many("*a", n)]]),
    ];

    private static IEnumerable<string> Many(string prefix, int count) => Enumerable.Range(0, count).Select(i => $"{prefix}{i}");

    private static IEnumerable<string[]> Each(string prefix, int count, Func<string, string[]> call) => Many(prefix, count).Select(call);

    // The ways in which a whole value is read or written.
    private static string[][] Copies(string key) => [["DUMP", key], ["COPY", key, "copy"], ["DEBUG", "DIGEST"], ["DEBUG", "RELOAD"]];
}
