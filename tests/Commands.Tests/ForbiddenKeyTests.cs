// Calls made by chance from the syntax of each command, by a user that may use some of the keys. Neither may a reply contain a value of
// another key, nor may such a key change: then the command has used a key that the permission check has not found. Real servers fail this
// test with PFMERGE, GEORADIUS and XREADGROUP.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Options;
using Xunit;

namespace Hexad.Commands.Tests;

public sealed class ForbiddenKeyTests
{
    private const int CallsWithSameKeys = 100;
    private const string Secret = "hidden";

    private static readonly string[] Types = ["s", "l", "h", "u", "z", "x", "g", "p", "none"];
    private static readonly Dictionary<Group, string> TypeOf = new()
    {
        [Group.List] = "l", [Group.Hash] = "h", [Group.Set] = "u", [Group.SortedSet] = "z", [Group.Stream] = "x", [Group.Geo] = "g",
        [Group.HyperLogLog] = "p",
    };

    // Texts that are options of some command: it must not take a key for one of them, or the other way round.
    private static readonly string[] Words =
    [
        "0", "1", "2", "3", "-1", "100", "1.5", "m", "km", "STREAMS", "streams", "STORE", "STOREDIST", "COUNT", "KEYS", "GET", "BY",
        "LIMIT", "ALPHA", "LEFT", "(1", "[a", "-", "+", ">", "$", "*", "b:*", "b:s", "b:x", "group", "consumer", "0-1", "IFEQ", "EX",
        "REPLACE", "ASC",
        "return redis.call('GET','b:s')", "return redis.call('SET','b:s','1')", "f1",
    ];

    private readonly SeededRandom _dice = new(7);
    private readonly TestNode _node = new(options => options.EnableDebugCommand = ProtectedAction.Yes);
    private string _type = "";

    // The permission check reads such a key without looking at the number of arguments.
    [Fact]
    public void The_one_key_of_a_command_is_among_the_arguments_that_it_requires() => Assert.DoesNotContain(
        CommandTable.Set.All, static row => row.Keys is [{ Begin: KeyBegin.Index, Last: 0 }] && row.FirstKey >= Math.Abs(row.Arity));

    [Theory]
    [InlineData("~a*", false, false)]
    [InlineData("~a* %R~b*", true, false)]
    [InlineData("~a* %W~b*", false, true)]
    public void No_call_reads_or_changes_keys_that_the_user_may_not_use(string keys, bool mayRead, bool mayChange) =>
        Try(keys, mayRead, mayChange, callCount: 15_000);

    [Theory, Trait("length", "long"), Trait("stage", "soak")]
    [InlineData("~a*", false, false)]
    [InlineData("~a* %R~b*", true, false)]
    [InlineData("~a* %W~b*", false, true)]
    public void Nor_does_any_of_many_more_calls(string keys, bool mayRead, bool mayChange) =>
        Try(keys, mayRead, mayChange, callCount: 60_000);

    private void Try(string keys, bool mayRead, bool mayChange, int callCount)
    {
        TestClient owner = _node.Connect();
        Fill(owner, 'b', Secret);
        Assert.Equal("+OK\r\n", owner.Run($"ACL SETUSER guest on nopass {keys} +@all -@admin -@dangerous +sort +sort_ro +restore"));
        // PFCOUNT keeps its result in the value.
        string[] forbidden = ["DEBUG", "DIGEST-VALUE", .. Types.Where(type => !mayRead || type != "p").Select(static type => "b:" + type)];
        string before = owner.Call(forbidden);
        (CommandRow Row, CommandArgument[] Syntax)[] commands =
        [
            .. CommandTable.AllRows().Where(static row => row.Subcommands is null && (row.Keys.Length > 0 || row.Group == Group.Generic))
                .Select(static row => (row, row.ParseArguments())),
        ];
        // Keys in several places are where mistakes are made.
        (CommandRow Row, CommandArgument[] Syntax)[] difficult =
            [.. commands.Where(static command => command.Row.Keys.Length > 1 || (command.Row.Flags & Flags.MovableKeys) != 0)];
        TestClient guest = NewGuest();
        int succeeded = 0;
        for (int i = 0; i < callCount; i++)
        {
            // What the guest may use it changes.
            if (i % CallsWithSameKeys == 0)
            {
                Fill(owner, 'a', "open");
                if (mayChange) Fill(owner, 'b', Secret);
            }

            (CommandRow row, CommandArgument[] syntax) = One(_dice.Below(3) == 0 ? commands : difficult);
            _type = TypeOf.GetValueOrDefault(row.Group, "s");
            List<string> call = [.. row.FullName.Split('|')];
            foreach (CommandArgument argument in syntax) Add(argument, call);
            Spoil(call);
            string reply = guest.Call([.. call]);
            if (reply.Length > 0 && reply[0] != '-') succeeded++;
            string text = string.Join(' ', call);
            Assert.False(!mayRead && reply.Contains(Secret, StringComparison.Ordinal), text + "\n" + reply);
            Assert.True(mayChange || before == owner.Call(forbidden), text + "\n" + reply);
            // It may be blocked, or have asked for no replies.
            if (reply.Length > 0 && !guest.IsClosed) continue;
            guest.Disconnect();
            guest = NewGuest();
        }

        Assert.InRange(succeeded, callCount / 10, callCount);
    }

    private static void Fill(TestClient owner, char prefix, string value)
    {
        string[] lines =
        [
            $"SET {prefix}:s {value}", $"RPUSH {prefix}:l {value} 1 2", $"HSET {prefix}:h {value} {value} f1 1",
            $"SADD {prefix}:u {value} 1", $"ZADD {prefix}:z 1 {value} 2 b", $"XADD {prefix}:x 1-1 f {value}",
            $"XADD {prefix}:x 2-1 f {value}", $"XGROUP CREATE {prefix}:x group 0", $"GEOADD {prefix}:g 1 1 {value}",
            $"PFADD {prefix}:p {value}",
        ];
        owner.Call(["DEL", .. Types.Select(type => $"{prefix}:{type}")]);
        foreach (string line in lines) Assert.DoesNotContain("-", owner.Run(line)[..1], StringComparison.Ordinal);
    }

    private TestClient NewGuest()
    {
        TestClient guest = _node.Connect();
        Assert.Equal("+OK\r\n", guest.Run("AUTH guest x"));
        return guest;
    }

    private void Add(CommandArgument argument, List<string> call)
    {
        if ((argument.Flags & ArgumentFlags.Optional) != 0 && _dice.Below(3) > 0) return;
        int times = (argument.Flags & ArgumentFlags.Multiple) != 0 ? 1 + _dice.Below(3) : 1;
        for (int i = 0; i < times; i++)
        {
            if (argument.Token is not null && (i == 0 || (argument.Flags & ArgumentFlags.MultipleToken) != 0)) call.Add(argument.Token);
            AddValue(argument, call);
        }

        // Options may be repeated.
        if (argument.Token is not null && argument.Type != ArgumentType.PureToken && _dice.Below(3) == 0) Add(argument, call);
    }

    private void AddValue(CommandArgument argument, List<string> call)
    {
        switch (argument.Type)
        {
            case ArgumentType.PureToken:
                break;
            case ArgumentType.OneOf:
                Add(One(argument.Parts), call);
                break;
            case ArgumentType.Block:
                foreach (CommandArgument part in argument.Parts) Add(part, call);
                break;
            case ArgumentType.Key:
                call.Add("a:" + (_dice.Below(4) == 0 ? One(Types) : _type));
                break;
            case ArgumentType.Integer or ArgumentType.Double:
                call.Add(_dice.Below(4).ToString(CultureInfo.InvariantCulture));
                break;
            default:
                call.Add(Word());
                break;
        }
    }

    // One key becomes a forbidden one, and sometimes another argument something else.
    private void Spoil(List<string> call)
    {
        List<int> keys = [.. Enumerable.Range(0, call.Count).Where(i => call[i].StartsWith("a:", StringComparison.Ordinal))];
        if (keys.Count > 0 && _dice.Below(2) == 0)
        {
            int at = keys[_dice.Below(keys.Count)];
            call[at] = "b:" + call[at][2..];
        }

        if (call.Count > 1 && _dice.Below(4) == 0) call[1 + _dice.Below(call.Count - 1)] = Word();
    }

    private string Word() => One(Words);

    private T One<T>(T[] of) => of[_dice.Below(of.Length)];
}
