using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.RandomCalls;
using Hexad.Structures;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>
/// Every command and subcommand of the table, and of DEBUG, meets a key of every type in every encoding. The node must go on, reply in
/// whole values, and leave the key as it is if the call only reads or is refused for the type.
/// </summary>
public sealed class AnyCommandOnAnyTypeTests
{
    private const int DrawsPerSample = 4, MaxRounds = 10;

    private static readonly CommandRow[] Commands = [.. CommandTable.AllRows().Where(static row => row.Subcommands is null)];

    private readonly SeededRandom _random = new(1);
    private readonly SortedDictionary<string, string> _faults = new(StringComparer.Ordinal);

    [Fact]
    public void The_samples_have_every_type_and_every_encoding()
    {
        var scene = new Scene(isCluster: false);
        List<(ObjectType Type, ObjectEncoding Encoding)> forms = [];
        for (int sample = 0; sample < SampleValues.Count; sample++)
        {
            EntryRef entry = scene.Host.Node.State.Databases[0].Peek(Encoding.ASCII.GetBytes(KeyOf(sample)));
            forms.Add((entry.Type, entry.Encoding));
        }

        Assert.Empty(DataTypes.All.Select(static row => row.Type).Where(Enum.IsDefined).Except(forms.Select(static form => form.Type)));

        // These two exist in snapshots only.
        Assert.Equal([ObjectEncoding.HashTableWithExpiry, ObjectEncoding.ExtendedStream],
            Enum.GetValues<ObjectEncoding>().Except(forms.Select(static form => form.Encoding)));
    }

    [Fact]
    public void Every_command_with_keys_takes_a_key_of_every_type()
    {
        var calls = new KeyedCalls(_random);
        var scene = new Scene(isCluster: false);
        List<string> alwaysRefused = [];
        foreach (CommandRow command in Commands.Where(static row => row.Keys.Length > 0))
        {
            bool hasReachedKey = false;
            // Valid arguments are rare for some commands, which get further rounds.
            for (int i = 0; i < SampleValues.Count * DrawsPerSample * (hasReachedKey ? 1 : MaxRounds); i++)
            {
                int sample = i / DrawsPerSample % SampleValues.Count;
                int other = _random.Percent(70) ? sample : _random.Below(SampleValues.Count);
                string reply = Try(ref scene, calls.Next(command, KeyOf(sample), KeyOf(other)), command, sample, other);
                hasReachedKey |= reply is not ['-', ..] || reply.Contains("WRONGTYPE", StringComparison.Ordinal)
                    || reply.Contains("already exists", StringComparison.Ordinal);
            }

            if (!hasReachedKey) alwaysRefused.Add(command.FullName);
        }

        Assert.True(_faults.Count == 0, string.Join('\n', _faults.Values));

        // These need cluster mode, where the next test draws the first, another eviction policy, and another node as the caller.
        Assert.Equal(["clusterscan", "dump-source", "object|freq", "restore-allow-oom", "restore-result"], alwaysRefused);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_other_command_takes_the_name_of_a_key_of_every_type(bool isCluster)
    {
        var calls = new KeyedCalls(_random);
        foreach (CommandRow command in Commands.Where(row => isCluster ? row.Group == Group.Cluster : row.Keys.Length == 0))
        {
            var scene = new Scene(isCluster);
            for (int sample = 0; sample < SampleValues.Count; sample++)
            {
                string[] call = calls.Next(command, KeyOf(sample), KeyOf(sample));
                Try(ref scene, call, command, sample, sample);
                if (command.Arity == command.FullName.Split('|').Length) break;
            }
        }

        Assert.True(_faults.Count == 0, string.Join('\n', _faults.Values));
    }

    [Fact]
    public void Every_subcommand_of_DEBUG_takes_a_key_of_every_type()
    {
        CommandRow debug = Commands.Single(static row => row.FullName == "debug");
        var usages = (object?[])ReplyTree.Parse(new Scene(isCluster: false).Host.Connect().Run("DEBUG HELP"))!;
        foreach (string usage in usages.Cast<string>().Skip(1).Where(static line => line[0] != ' '))
        {
            // They are there to end the node.
            if (usage == "ASSERT | PANIC | SEGFAULT") continue;
            var scene = new Scene(isCluster: false);
            string name = usage.Split(' ')[0];
            if (usage == name || name == "RELOAD") Try(ref scene, ["DEBUG", name], debug, 0, 0);
            for (int sample = 0; sample < SampleValues.Count; sample++)
            {
                string key = KeyOf(sample);
                foreach (string[] arguments in (string[][])[[key], [key, key], [key, "FAST"], ["1", key], ["KILL", key, key]])
                    Try(ref scene, ["DEBUG", name, .. arguments], debug, sample, sample);
            }
        }

        Assert.True(_faults.Count == 0, string.Join('\n', _faults.Values));
    }

    private static string KeyOf(int sample) => "{k}" + sample.ToString(CultureInfo.InvariantCulture);

    /// <summary>Runs a call and notes the first fault of each command. Afterwards the scene has its samples again.</summary>
    private string Try(ref Scene scene, string[] call, CommandRow command, int sample, int other)
    {
        string reply = "";
        Scene current = scene;
        long changes = scene.Host.Node.Serving.Services.Changes;
        Exception? fault = Record.Exception(() => reply = current.Run(call, command, sample, other));
        if (fault is not null)
            _faults.TryAdd(command.FullName + (call[0] == "DEBUG" ? call[1] : ""), $"{string.Join(' ', call)} -> {reply}: {fault}");
        bool isUntouched = scene.Host.IsUp && scene.Host.Node.Serving.Services.Changes == changes
            && (command.IsDataCommand || reply is ['-', ..]);
        if (fault is not null || !(isUntouched || scene.TryRestore(sample, other)))
            scene = new Scene(scene.Host.Node.State.Options.ClusterEnabled);
        return reply;
    }

    private static void AssertWhole(string replies)
    {
        int at = 0;
        for (long missing = 0; at < replies.Length || missing > 0; missing = Math.Max(0, missing - 1))
        {
            int end = replies.IndexOf("\r\n", at, StringComparison.Ordinal);
            if (end <= at || !"+-:$*=%~>,_#(".Contains(replies[at])) Assert.Fail($"The reply is not whole: {replies}");
            char kind = replies[at];
            int count = "$=*%~>".Contains(kind) ? int.Parse(replies.AsSpan(at + 1, end - at - 1), CultureInfo.InvariantCulture) : -1;
            at = end + 2 + (kind is '$' or '=' && count >= 0 ? count + 2 : 0);
            if (kind is not ('$' or '=') && count > 0) missing = Math.Max(missing, 1) + (kind == '%' ? 2 * count : count);
        }

        Assert.Equal(replies.Length, at);
    }

    /// <summary>A node with all samples.</summary>
    private sealed class Scene
    {
        private readonly NodeNet _net = new();
        private readonly NetClient _owner;
        private readonly string[] _digests = new string[SampleValues.Count];

        public Scene(bool isCluster)
        {
            Host = _net.Add(6379, options => (options.ClusterEnabled, options.EnableDebugCommand) = (isCluster, ProtectedAction.Yes));
            _net.Run(10);
            _owner = Host.Connect();
            if (isCluster) _owner.Run("CLUSTER ADDSLOTSRANGE 0 16383");
            Assert.NotEqual(-1, _net.RunUntil(() => _owner.Run("EXISTS k") == ":0\r\n", 10_000));
            Assert.Contains(KeyedCalls.ScriptDigest, _owner.Call("SCRIPT", "LOAD", KeyedCalls.Script), StringComparison.Ordinal);
            _owner.Call("FUNCTION", "LOAD", KeyedCalls.Library);
            for (int sample = 0; sample < SampleValues.Count; sample++) Assert.True(TryCreate(sample), $"Sample {sample} is refused.");
        }

        public NetHost Host { get; }

        public string Run(string[] call, CommandRow command, int sample, int other)
        {
            NetClient client = Host.Connect();
            string reply = client.Call(call);
            if (reply.Length == 0) _net.Run(20);
            reply += client.Read();
            if (!Host.IsUp) return reply;
            client.Leave();

            // The reply to these is followed by a snapshot.
            if (command.FullName is not ("sync" or "psync")) AssertWhole(reply);
            if ((command.Flags & Flags.ReadOnly) == 0 && !reply.StartsWith("-WRONGTYPE", StringComparison.Ordinal)) Validate(sample);

            // As Redis: PFCOUNT stores the count that it has computed.
            else if (command.FullName != "pfcount") Assert.Equal((_digests[sample], _digests[other]), (DigestOf(sample), DigestOf(other)));
            return reply;
        }

        /// <summary>Creates two samples anew. Returns false if the node does not do that any more.</summary>
        public bool TryRestore(int sample, int other) => Host.IsUp && !_owner.IsClosed && TryCreate(sample)
            && (other == sample || TryCreate(other));

        private void Validate(int sample)
        {
            Database db = Host.Node.State.Databases[0];
            EntryRef entry = db.Peek(Encoding.ASCII.GetBytes(KeyOf(sample)));
            if (entry.Found && entry.Encoding >= ObjectEncoding.HashTable) db.Collections.Of(entry.Type).Validate(entry.Root);
        }

        private string DigestOf(int sample) => _owner.Call("DEBUG", "DIGEST-VALUE", KeyOf(sample));

        private bool TryCreate(int sample)
        {
            if (_owner.Call("DEL", KeyOf(sample)) is not [':', ..]) return false;
            if (!SampleValues.CallsOf(sample, KeyOf(sample)).All(call => _owner.Call(call) is [not '-', ..])) return false;
            _digests[sample] = DigestOf(sample);
            return true;
        }
    }
}
