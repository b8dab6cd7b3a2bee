using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>
/// The libraries and indexes of a source with several shards. Each shard has its own, so a change arrives on one stream, or on all at
/// different times. The cluster keeps a name while any shard has it, with the definition that has arrived last.
/// </summary>
internal sealed class MergedDefinitions(ImportTarget target, ScratchServer scratch, IReadOnlyList<ShardStream> streams)
{
    private const string Library = "library ", Index = "index ";

    /// <summary>Whether a command hides the names that it defines, or would delete the documents of other shards.</summary>
    public static bool NeedsSnapshot(SourceCommand write) => SearchVerb(write) switch
    {
        "MERGE" or "RESTORE" => true,
        "DROPINDEX" => write.Keyword(write.Arguments.Length - 1) == "DD",
        "DROP" => write.Keyword(write.Arguments.Length - 1) is not ("KEEPDOCS" or "_FORCEKEEPDOCS"),
        _ => false,
    };

    /// <summary>The target for a snapshot of a shard.</summary>
    public ITransferTarget WriterFor(ShardStream stream) => new SnapshotWriter(this, new ImportWriter(target), stream);

    /// <summary>Queues a command in a form that other streams can repeat.</summary>
    public void Apply(SourceCommand write, ShardStream stream)
    {
        byte[][] rest = write.Arguments[1..];
        switch (write.Name == "FUNCTION" ? $"FUNCTION {write.Keyword(1)}" : SearchVerb(write))
        {
            case "FUNCTION LOAD": AddLibrary(rest[^1], stream); break;
            case "FUNCTION DELETE": Release(stream, name => name == NameOf(Library, rest[1])); break;
            case "FUNCTION FLUSH": DropLibraries(stream); break;
            case "FUNCTION RESTORE": RestoreLibraries(write, stream); break;
            case "CREATE":
                Hold(stream, NameOf(Index, rest[0]));
                Send("FT._DROPINDEXIFX", rest[0]);
                Send("FT.CREATE", rest);
                break;
            case "DROP" or "DROPINDEX": Release(stream, name => name == NameOf(Index, rest[0])); break;
            case "ALTER": Send("FT._ALTERIFNX", rest); break;
            case "ALIASADD": Send("FT.ALIASUPDATE", rest); break;
            case "ALIASDEL": Send("FT._ALIASDELIFX", rest); break;
            case not null: target.Add(0, write); break;
            default: throw new ImportException($"The source has sent {write.Name}, which is unknown here.", ImportFault.FailedWrite);
        }
    }

    public void DropIndexes(ShardStream stream) => Release(stream, static name => name.StartsWith(Index, StringComparison.Ordinal));

    /// <summary>Deletes what no shard of the source has.</summary>
    public void Prune()
    {
        target.Flush();
        foreach ((int shard, Reply libraries) in target.AskAll(Command("FUNCTION LIST")).Index())
        {
            int slot = target.Shards[shard].Slots.Ranges[0].First;
            foreach (byte[] name in libraries.Elements.Select(static library => library.Find("library_name")!.Bytes))
                if (!IsHeld(NameOf(Library, name))) target.Add(slot, Command("FUNCTION DELETE", name));
        }

        foreach (Reply index in target.AskAll(Command("FT._LIST"))[0].Elements)
            if (!IsHeld(NameOf(Index, index.Bytes))) Send("FT._DROPINDEXIFX", index.Bytes);
    }

    // Redis propagates FT.CREATE as FT._CREATEIFNX or _FT._CREATEIFNX, and so on.
    private static string? SearchVerb(SourceCommand write) =>
        write.Name is var name && name.Contains('.') && name.Split('.') is ["FT" or "_FT", var verb]
            ? verb.TrimStart('_').Replace("IFNX", "", StringComparison.Ordinal).Replace("IFX", "", StringComparison.Ordinal) : null;

    private static string NameOf(string kind, byte[] name) => kind + Encoding.Latin1.GetString(name);

    private static SourceCommand Command(string words, params byte[][] rest) => new(0, [.. SourceCommand.Words(words), .. rest]);

    private static void Hold(ShardStream stream, string name) =>
        stream.Copy = stream.Copy with { Definitions = stream.Copy.Definitions.Add(name) };

    private void Release(ShardStream stream, Func<string, bool> isDropped)
    {
        stream.Copy = stream.Copy with { Definitions = stream.Copy.Definitions.Except(stream.Copy.Definitions.Where(isDropped)) };
        Prune();
    }

    private bool IsHeld(string name) => streams.Any(stream => stream.Copy.Definitions.Contains(name));

    private void Send(string name, params byte[][] rest) => target.Add(0, Command(name, rest));

    private void DropLibraries(ShardStream stream) => Release(stream, static name => name.StartsWith(Library, StringComparison.Ordinal));

    private void AddLibrary(byte[] code, ShardStream stream)
    {
        scratch.Call("FUNCTION FLUSH");
        Hold(stream, NameOf(Library, scratch.Call("FUNCTION LOAD", code).Bytes));
        target.AddToAll(Command("FUNCTION LOAD REPLACE", code));
    }

    // FUNCTION RESTORE payload [FLUSH | APPEND | REPLACE]
    private void RestoreLibraries(SourceCommand write, ShardStream stream)
    {
        if (write.Arguments.Length > 3 && write.Keyword(3) == "FLUSH") DropLibraries(stream);
        scratch.Call("FUNCTION RESTORE", write.Arguments[2], SourceCommand.Word("FLUSH"));
        foreach (Reply library in scratch.Call("FUNCTION LIST WITHCODE").Elements) AddLibrary(library.Find("library_code")!.Bytes, stream);
    }

    private sealed class SnapshotWriter(MergedDefinitions definitions, ImportWriter keys, ShardStream stream) : ITransferTarget
    {
        public void Put(SplitKey key, PayloadPart part) => keys.Put(key, part);

        public void AddLibrary(byte[] code) => definitions.AddLibrary(code, stream);

        public void AddDefinition(byte[][] command) => definitions.Apply(new SourceCommand(0, command), stream);

        public void Flush() => keys.Flush();
    }
}
