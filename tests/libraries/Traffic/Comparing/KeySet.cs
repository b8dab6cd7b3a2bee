// Strings, lists, hashes and sets, four of each. Half of them have a common hash tag, and the others are in any slots.
//
// In a shape, $s, $l, $h and $t are a key of these types, $v a new value, $n a small number, $x a time to live, and $p a pattern for the
// strings with the tag. Only the names of commands are in upper case: see Renames.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Traffic.Comparing;

/// <summary>Draws requests on some keys. Their replies depend neither on chance nor on the time.</summary>
internal sealed class KeySet(SeededRandom random, string name)
{
    /// <summary>Longer than any comparison.</summary>
    public const int LifeMs = 1_800_000;

    private const int EachType = 4, FirstTagged = 2;
    private const string Types = "slht";

    // ARGV has each command after its length.
    private const string Source = "local replies, at = {}, 1 while at <= #ARGV do local last = at + ARGV[at] "
        + "replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, last)) at = last + 1 end return replies";

    private static readonly string[] Reads =
        ["GET $s", "MGET $s $s $s", "LRANGE $l 0 -1", "HMGET $h 0 1 2 3", "EXISTS $s $l $t", "SINTERCARD 2 $t $t", "SCARD $t"];

    private static readonly string[] PlainWrites = ["SET $s $v", "INCRBY $s $n", "HSET $h $n $v", "HINCRBY $h $n 1", "SADD $t $n"];

    private static readonly string[] Writes =
    [
        .. PlainWrites, "RPUSH $l $v $v", "LPOP $l", "GETSET $s $v", "MSET $s $v $s $v", "MSETNX $s $v $s $v", "DEL $s $t",
        "LMOVE $l $l left right", "LMPOP 2 $l $l left", "SMOVE $t $t $n", "SUNIONSTORE $t $t $t", "RENAME $s $s", "COPY $h $h replace",
    ];

    private static readonly string[] ExpiringWrites =
    [
        "SET $s $v px $x", "SET $s $v nx px $x", "PEXPIRE $l $x", "HSETEX $h px $x fields 1 $n $v", "HPEXPIRE $h $x fields 1 $n",
        "PERSIST $s", "HINCRBY $h $n 1",
    ];

    private static readonly string[] Blocking =
        ["BLPOP $l 0", "BLPOP $l $l $l 0", "BLMOVE $l $l left right 0", "BRPOPLPUSH $l $l 0", "BLMPOP 0 2 $l $l left"];

    private int _valueCount;

    public IEnumerable<string> All => Types.SelectMany(OfType);

    public IEnumerable<string> OfType(char type) => Enumerable.Range(0, EachType).Select(index => Key(type, index));

    public Request[] ReadAll() => [.. All.Select(static key => Request.Of(key[^2] switch
    {
        's' => $"GET {key}",
        'l' => $"LRANGE {key} 0 -1",
        'h' => $"HMGET {key} 0 1 2 3",
        _ => $"SMISMEMBER {key} 0 1 2 3",
    }))];

    /// <summary>Replaces all keys by new ones. Each hash has a field that no request removes.</summary>
    public Request[] Reset() => [Request.Of($"DEL {string.Join(' ', All)}"), .. All.Select(key => new Request([Fill(key[^2] switch
    {
        's' => $"SET {key} $v",
        'l' => $"RPUSH {key} $v $v",
        'h' => $"HSET {key} kept 1 $n $v",
        _ => $"SADD {key} $n $n",
    })]))];

    public Request Read() => new([Fill(random.Any(Reads))]);

    /// <summary>A write of one key that returns no stored value. Those of a pipeline can become one transaction.</summary>
    public Request PlainWrite() => new([Fill(random.Any(PlainWrites))]);

    public Request Write() => Compose(Writes, [.. Writes, .. Reads], random.Below(4) == 0 ? FirstTagged : 0);

    public Request ExpiringWrite() => Compose(ExpiringWrites, [.. ExpiringWrites, .. Reads], first: 0);

    /// <summary>A request on the keys with the tag, which may reach some that it does not name.</summary>
    public Request OfTag() =>
        random.Below(5) == 0 ? new([Fill("SORT $t get $p", FirstTagged)]) : Compose(Writes, [.. Writes, .. Reads], FirstTagged);

    public Request Next() => random.Below(4) == 0 ? Read() : Write();

    /// <summary>A request that a cluster client can send too, and its only key.</summary>
    public (Request Request, string Key) OfOneKey()
    {
        string[] command = Fill(random.Any(PlainWrites));
        return (new Request([random.Below(2) == 0 ? command : Script([command[1]], [command])]), command[1]);
    }

    /// <summary>A request that blocks while the lists are empty, and one that ends the wait.</summary>
    public (Request Pop, Request Push) PopAndPush()
    {
        string[] pop = Fill(random.Any(Blocking)), keys = [.. pop.Intersect(All)];
        string source = pop[0] is "BLPOP" or "BLMPOP" ? random.Any(keys) : keys[0];
        return (new Request([pop]), new Request([Fill($"RPUSH {source} $v")]));
    }

    private Request Compose(string[] firstShapes, string[] otherShapes, int first)
    {
        string[][] commands = [Fill(random.Any(firstShapes), first), .. random.Some(0, 2, () => Fill(random.Any(otherShapes), first))];
        string[] keys = [.. commands.SelectMany(static command => command).Append(AnyKey(first)).Intersect(All)];
        return new Request(random.Below(8) switch
        {
            < 3 => [commands[0]],
            3 => [["MULTI"], .. commands, ["EXEC"]],
            4 => [["MULTI"], commands[0], Script(keys, commands[1..]), ["EXEC"]],
            // Within one slot, a script need not declare all its keys.
            _ => [Script(first == FirstTagged ? [random.Any(keys)] : keys, commands)],
        });
    }

    private static string[] Script(string[] keys, string[][] commands) =>
        ["EVAL", Source, $"{keys.Length}", .. keys, .. commands.SelectMany(static command => command.Prepend($"{command.Length}"))];

    private string[] Fill(string shape, int first = 0) => Array.ConvertAll(shape.Split(' '), part => part switch
    {
        "$v" => $"{++_valueCount * 100}",
        "$n" => $"{random.Below(EachType)}",
        "$x" => $"{LifeMs}",
        "$p" => $"{{{name}}}s*",
        ['$', var type] => Key(type, first + random.Below(EachType - first)),
        _ => part,
    });

    private string AnyKey(int first) => Key(Types[random.Below(Types.Length)], first + random.Below(EachType - first));

    private string Key(char type, int index) => index < FirstTagged ? $"{name}:{type}{index}" : $"{{{name}}}{type}{index}";
}
