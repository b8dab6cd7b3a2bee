using System;
using System.Globalization;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Persistence.Checksums;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>
/// Encodes the base of an append-only file as commands (<c>aof-use-rdb-preamble no</c>), which a person can read and edit:
///
///     #TS:…    FUNCTION LOAD …    SELECT 0    SET k v    PEXPIREAT k …    RPUSH l a b …    #REPL:…
///
/// Values of a type without such commands, as streams, are RESTORE commands. Such a command exists in one buffer, when it is written and
/// when it is loaded, so a large value of these types ends the attempt with <see cref="NeedsRdb"/>.
/// </summary>
internal sealed class BaseCommands : ISnapshotEncoder
{
    /// <summary>The fault of a base that has to be written as RDB.</summary>
    public const string NeedsRdb = "a value of more than 4 MB would have to be one RESTORE command";

    private const long MaxRestoredBytes = 4 << 20;

    private readonly CommandEncoder _commands = new();
    private readonly SnapshotCommands _values;
    private readonly ReplicationPlace _place;
    private RunningSum? _sum;
    private int _database = -1;
    private long _valueBytes;

    /// <summary>Begins a base of the current data.</summary>
    public BaseCommands(NodeState node, StorageModule storage)
    {
        _values = new SnapshotCommands(storage.Persistence.WantedForm, node.Databases.Eviction.IsLfu);
        _place = storage.DataHistory.Place;
        if (storage.Damage.WantsSums) _sum = new RunningSum();
        if (node.Options.AppendTimestamps)
        {
            string time = string.Create(CultureInfo.InvariantCulture, $"#TS:{node.Now.Wall.Value / 1000}\r\n");
            _commands.AddEncoded(Encoding.ASCII.GetBytes(time));
        }

        _commands.AddEncoded(LogNames.EmptyNote);
        storage.BesideKeys.AddCommands(_commands);
        storage.AddDefinitions(_commands);
    }

    /// <inheritdoc/>
    public string? Fault { get; private set; }

    /// <inheritdoc/>
    public void Page(SnapshotPage page)
    {
        foreach (SnapshotRecord record in page) Add(record);
    }

    /// <inheritdoc/>
    public void End()
    {
        if (!_place.Id.IsNone) _place.Write(_commands, withId: true);
        _ = _sum?.Seal(_commands);
        _values.Dispose();
    }

    /// <inheritdoc/>
    public ArraySegment<byte> Take(byte[] free)
    {
        _sum = _sum?.After(_commands.Bytes);
        ArraySegment<byte> taken = SnapshotBuffers.Copy(_commands.Bytes, free);
        _commands.Clear();
        return taken;
    }

    private void Add(SnapshotRecord record)
    {
        _valueBytes = (record.IsFirst ? 0 : _valueBytes) + record.Value.Length;
        if (_valueBytes > MaxRestoredBytes && !DataTypes.Of(record.Type).HasCommands) Fault = NeedsRdb;
        if (Fault is not null)
        {
            _values.Dispose();
            return;
        }

        if (record.Database != _database)
        {
            _database = record.Database;
            _commands.Begin(2);
            _commands.Add("SELECT"u8);
            _commands.Add(_database);
        }

        _values.AddReadable(record, _commands);
    }
}
