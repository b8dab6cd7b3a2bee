using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.RandomCalls;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>Random tests find nothing if their calls are refused.</summary>
public sealed class RandomCallTests
{
    [Fact]
    public void Random_calls_of_every_data_command_often_succeed()
    {
        Conversation client = new();
        CallGenerator calls = new(new SeededRandom(1), new CallSettings());
        Dictionary<string, List<bool>> results = DataCommands.All.ToDictionary(row => row.FullName, _ => new List<bool>());
        for (int i = 0; i < 40_000; i++)
        {
            CommandRow command = calls.NextCommand();
            string[] call = calls.Next(command);

            // In a transaction, nothing blocks.
            client.Call("MULTI");
            client.SendBytes([.. call.Select(Encoding.Latin1.GetBytes)]);
            client.Read();
            results[command.FullName].Add(client.Call("EXEC") is ['*', '1', '\r', '\n', not '-', ..]);
        }

        // OBJECT FREQ needs another eviction policy, and XIDMPRECORD the ID of an entry that exists.
        Assert.Equal(["object|freq", "xidmprecord"],
            results.Where(r => r.Value.Count(ok => ok) * 5 <= r.Value.Count).Select(r => r.Key));
    }

    [Fact]
    public void The_same_seed_gives_the_same_calls()
    {
        CallGenerator first = new(new SeededRandom(7), new CallSettings()), second = new(new SeededRandom(7), new CallSettings());
        for (int i = 0; i < 1000; i++) Assert.Equal(first.Next(), second.Next());
    }
}
