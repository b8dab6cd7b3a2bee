using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Where a command has its keys, as COMMAND INFO says.</summary>
internal readonly record struct KeyPositions(int First, int Last, int Step, bool AreMovable, bool HasSubcommands)
{
    public int LastOf(int argumentCount) => Math.Min(argumentCount - 1, Last < 0 ? argumentCount + Last : Last);
}

/// <summary>A <see cref="DumpServer"/> that begins without keys. It describes commands, and runs them on copies of values.</summary>
internal sealed class ScratchServer : IDisposable
{
    private readonly DumpServer _server;
    private readonly Dictionary<string, KeyPositions> _positions = [];

    /// <summary>Starts it empty, or with the definitions in an RDB file. It can take <see cref="ReplayOptions"/>.</summary>
    public ScratchServer(int databases, ClusterLog log, byte[]? definitions = null, string? options = null)
    {
        string file = Files.CreateTemporary();
        try
        {
            Files.WriteAllBytes(file, definitions ?? DumpServer.EmptyDump);
            _server = DumpServer.Load(new BackupDump(file, 0, Slots.All) { Options = options }, databases, log, out ClusterNode? node)
                ?? throw new ImportException("The temporary server does not start.");
            Node = node!;
        }
        finally
        {
            Files.Delete(file);
        }
    }

    public ClusterNode Node { get; }

    public Reply Call(string text, params byte[][] rest) => Run([new SourceCommand(0, [.. SourceCommand.Words(text), .. rest])])[0];

    /// <summary>Runs commands in one pipeline. None may fail.</summary>
    public List<Reply> Run(IEnumerable<SourceCommand> commands)
    {
        List<Reply> replies = Node.CallAll(
            [.. commands.SelectMany(static it => (byte[][][])[SourceCommand.Words($"SELECT {it.Database}"), it.Arguments])],
            static _ => true) ?? throw new ImportException("The temporary server has ended.");
        return replies.Find(static reply => reply.IsError) is not { } error ? [.. replies.Where(static (_, i) => i % 2 == 1)]
            : throw new ImportException($"A command of the source has failed here: {error.Text}.", ImportFault.FailedWrite);
    }

    /// <summary>An unknown command has no keys.</summary>
    public KeyPositions PositionsOf(string name)
    {
        if (_positions.TryGetValue(name, out KeyPositions known)) return known;
        return _positions[name] = Call("COMMAND INFO", SourceCommand.Word(name)).Elements[0].Elements
            is not [_, _, var flags, var first, var last, var step, .., var subcommands] ? default
            : new KeyPositions((int)first.Integer, (int)last.Integer, (int)step.Integer,
                flags.Elements.Any(static flag => flag.Text == "movablekeys"), subcommands.Elements.Count > 0);
    }

    public SourceKey[] KeysOf(SourceCommand write)
    {
        (string name, int count) = (write.Name, write.Arguments.Length);
        if (name is "MOVE" or "COPY" && count > 2)
        {
            int at = name == "MOVE" ? 2 : Enumerable.Range(3, count - 3).LastOrDefault(i => i > 3 && write.Keyword(i - 1) == "DB");
            int database = at > 0 ? CNumber.Int32(write.Keyword(at)) : write.Database;
            return [write.KeyAt(1), new(database, write.Arguments[name == "MOVE" ? 1 : 2])];
        }

        KeyPositions positions = PositionsOf(name);
        if (positions.HasSubcommands && count > 1) positions = PositionsOf($"{name}|{write.Keyword(1)}");
        if (positions.AreMovable)
            return [.. Call("COMMAND GETKEYS", write.Arguments).Elements.Select(key => new SourceKey(write.Database, key.Bytes))];
        List<SourceKey> keys = [];
        int last = positions.LastOf(count);
        for (int i = positions.First; i > 0 && i <= last; i += positions.Step) keys.Add(write.KeyAt(i));
        return [.. keys];
    }

    public void Dispose()
    {
        Node.Dispose();
        _server.Dispose();
    }
}
