// Which server has written which commands of an append-only file. It matters for JSON writes (ForeignWrites).
//
//   base: names its server │ commands of that server │ #HEXAD:begin  commands of Hexad  #HEXAD:end │ commands of that server …
//
// 0.3.0 writes neither annotation. It has loaded the whole file by its own rules, and its writes build on that result. So a file that it
// has continued is loaded by those rules, a second time if the first has followed others. Its other annotations show that, once a file has
// AofNotes.SyncedEveryBytes. In a shorter file there are only signs: a command that fails or that the server lacks, and the SELECT with
// which each process begins.
//
// If the base names no other server, unmarked writes get Hexad's rules, and one whose result depends on that is reported. The operator can
// name the server (aof-json-source), which overrides all signs, and is noted in the file for later starts.
using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>Follows one pass over an append-only file, and chooses the rules for its JSON writes.</summary>
/// <param name="node">The node.</param>
/// <param name="foreign">Repeats the writes of another server.</param>
/// <param name="earlier">The pass that has found that the file must be loaded again.</param>
internal sealed class LogAuthors(NodeState node, ForeignWrites foreign, LogAuthors? earlier = null)
{
    private const long Never = long.MaxValue;

    // What the releases before 0.3.0 call themselves, and the formats of the two real servers.
    private const string OlderVersion = "7.2.6";
    private const int FormatOfOlder = 11, FormatOfNewest = 14;

    private readonly JsonSource? _named = JsonSource.Named(node.Options.AppendJsonSource) ?? earlier?._noted;
    private JsonSource _ofBase = JsonSource.Unknown;
    private JsonSource? _noted;
    private bool _hasUnmarkedWrite;
    private string? _doubt;
    private bool _mayBeOwn;
    private bool _isInOwnPart;
    private bool _hasOlderNote;
    private long _commands;
    private long _lastReplaced = -1;
    private long _lastDifferent = -1;
    private (long Command, string Text, bool IsAccepted)? _refusal;

    // Of the commands since the start of the file, or since an annotation of this release.
    private long _fileBytes;
    private long _partStart;
    private long _secondSelect = Never;
    private int _selected = -1;
    private bool _hasSignOfOlder;
    private bool _isOlderPart;
    private string? _doubtOfPart;

    public static ReadOnlySpan<byte> BeginNote => "#HEXAD:begin\r\n"u8;

    public static ReadOnlySpan<byte> EndNote => "#HEXAD:end\r\n"u8;

    /// <summary>The number of the first command that 0.3.0 has written, or loaded by its rules.</summary>
    public long OwnFrom { get; private set; } = earlier is { _noted: null } ? earlier.OwnFrom : Never;

    /// <summary>Whether the data depends on a guess at the author of a JSON write.</summary>
    public bool IsGuessed { get; private set; } = earlier is { IsGuessed: true };

    /// <summary>Whether this node has to mark its own commands in these files.</summary>
    public bool NeedsNotes => IsKnownForeign && OwnFrom > 0;

    /// <summary>The annotation that records the option for later starts; empty if there is no need.</summary>
    public byte[] SourceNote => _named is { } named && named != _noted && (_hasUnmarkedWrite || !named.IsForeign)
        && JsonSource.Named(node.Options.AppendJsonSource) is not null
            ? [.. SourcePrefix, .. Encoding.ASCII.GetBytes(node.Options.AppendJsonSource), .. "\r\n"u8] : [];

    /// <summary>Whether the data has followed the other server's rules where it must not.</summary>
    public bool NeedsSecondPass => _lastReplaced >= OwnFrom || HasMissedName;

    private static ReadOnlySpan<byte> SourcePrefix => "#HEXAD:source:"u8;

    private JsonSource Source => _named ?? _ofBase;

    private bool IsKnownForeign => Source.IsForeign && Source != JsonSource.Unknown;

    private bool HasMissedName => _named is null && _noted is not null;

    private bool IsForeign => Source.IsForeign && !_isInOwnPart && !_isOlderPart && _commands < OwnFrom;

    /// <summary>The snapshot at the start of the file has been loaded.</summary>
    public void BaseLoaded(RdbDecoder snapshot)
    {
        RdbFacts facts = snapshot.Facts;
        int realFormat = facts.IsOfValkey ? 0 : facts.ServerVersion switch
        {
            Versions.Redis => FormatOfNewest,
            OlderVersion => FormatOfOlder,
            _ => 0,
        };
        bool isOwn = realFormat != 0 && (snapshot.Version != realFormat || facts.HasReplication);
        if (!isOwn && ForeignWrites.SourceOf(facts) is { IsForeign: true } source) _ofBase = source;

        // Hexad writes this format, too, for data or options that it need not have any more.
        _mayBeOwn = realFormat == FormatOfNewest && !isOwn && _named is null;
    }

    /// <summary>Runs a command by the rules of its author. False if those are Hexad's, or they do not matter to the command.</summary>
    public bool TryApply(Session session, in Arguments call, int size, out string? fault)
    {
        fault = null;
        if (IsForeign && _hasOlderNote) OlderHasWritten();
        bool isForeign = IsForeign;
        _commands++;
        if (!isForeign || node.Names.FindLogged(call) is not { } row) return false;
        if (call.Count == 2 && Ascii.EqualsIgnoreCase(call[0], "SELECT"u8) && NumberText.TryInt64(call[1], out long database))
        {
            if (database == _selected) _secondSelect = Math.Min(_secondSelect, _commands);
            _selected = (int)database;
        }

        if (!ForeignWrites.Concerns(row)) return false;
        _hasUnmarkedWrite = true;
        fault = foreign.Apply(Source, session.Db, row, call, size, goesOn: true);
        if (foreign.IsReplaced) _lastDifferent = _lastReplaced = _commands - 1;
        if (foreign.Refusal is { } refusal) Refuse(refusal);
        _hasSignOfOlder |= foreign.IsUnknownToSource;
        return true;
    }

    /// <summary>The running command has failed, which it did not for its author.</summary>
    public void Failed(in Arguments call, string error)
    {
        if (!IsKnownForeign || _isInOwnPart || _commands > OwnFrom) return;
        bool followsReplaced = _lastReplaced >= 0 && _lastReplaced < _commands - 1;
        _hasSignOfOlder |= followsReplaced && _refusal is null;
        if (node.Names.FindLogged(call) is { } row && JsonPlan.IsJsonWrite(row)) Refuse(ForeignWrites.Describe(Source, row, call, error));
    }

    /// <summary>A command, a transaction or an annotation has been read.</summary>
    public void Read(ReadOnlySpan<byte> unit)
    {
        if (unit[0] != '#')
        {
            _fileBytes += unit.Length;
        }
        else if (unit.StartsWith(SourcePrefix))
        {
            _noted = JsonSource.Named(Encoding.Latin1.GetString(unit[SourcePrefix.Length..]).TrimEnd());
        }
        else if (unit.SequenceEqual(BeginNote) || unit.SequenceEqual(EndNote))
        {
            EndPart();
            _isInOwnPart = unit.SequenceEqual(BeginNote);
            if (_refusal is { } refusal) _refusal = refusal with { IsAccepted = true };
        }
        else if (!_isInOwnPart)
        {
            // These two come before the commands of an append, and the place after them.
            _hasOlderNote |= unit.StartsWith("#SYNCED:"u8) || unit.StartsWith("#ZEROS:"u8);
            if (unit.StartsWith("#REPL:"u8) && _commands > _partStart) OlderHasWritten();
        }
    }

    public void FileEnded()
    {
        EndPart();
        _fileBytes = 0;
    }

    /// <summary>After the last file: logs where the data may differ from the other server's. Returns why the node must not start.</summary>
    public string? Judge()
    {
        if (HasMissedName) return null;
        bool goesOn = node.Options.PropagationErrorBehavior == PropagationError.Ignore;
        IsGuessed |= _doubt is not null;
        if (_doubt is not null) Warn($"{StreamErrors.OneLine(_doubt)}. The append only file does not name its server, so that write has " +
            "the result of Hexad");
        else if (_lastDifferent >= OwnFrom && (IsGuessed || !_mayBeOwn))
        {
            Warn($"The append only file has JSON writes that {Source.Name} and Hexad execute differently. It looks " +
                $"{(_mayBeOwn ? "written" : "continued")} by Hexad 0.3.0, so they get the results of that release");
        }

        if (_refusal is not var (command, text, isAccepted) || (command >= OwnFrom && !_mayBeOwn)) return null;
        if (!isAccepted && !goesOn && command < OwnFrom)
        {
            return $"{StreamErrors.OneLine(text)}. Run BGREWRITEAOF on the server that has written the append only file. To load it by " +
                "Hexad's rules instead, start with propagation-error-behavior ignore.";
        }

        if (OwnFrom > 0) node.Host.Log(LogLevel.Warning, $"{StreamErrors.OneLine(text)}. It has been loaded by Hexad's rules.");
        return null;
    }

    private void Warn(string text) => node.Host.Log(LogLevel.Warning, $"{text}. If that is wrong, name the server with aof-json-source " +
        "and start again, before clients write and before the file is rewritten.");

    private void OlderHasWritten()
    {
        if (_named is not null) return;
        if (IsKnownForeign) (OwnFrom, IsGuessed) = (0, false);
        else (_isOlderPart, _doubtOfPart) = (true, null);
    }

    private void Refuse(string text)
    {
        if (!IsKnownForeign)
        {
            _doubtOfPart ??= text;
            return;
        }

        _lastDifferent = _commands - 1;
        if (_refusal is null or { IsAccepted: true }) _refusal = (_commands - 1, text, false);
    }

    private void EndPart()
    {
        long suspected = _hasSignOfOlder ? 0 : _mayBeOwn ? _partStart : _secondSelect;
        if (_named is null && _fileBytes < AofNotes.SyncedEveryBytes && _lastDifferent >= suspected && suspected < OwnFrom)
            (OwnFrom, IsGuessed) = (suspected, true);
        (_doubt, _doubtOfPart, _isOlderPart) = (_doubt ?? _doubtOfPart, null, false);
        (_partStart, _secondSelect, _selected, _hasSignOfOlder, _hasOlderNote) = (_commands, Never, -1, false, false);
    }
}
