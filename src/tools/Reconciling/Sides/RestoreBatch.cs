using System;
using System.Buffers;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Wire.Resp;

namespace Hexad.Reconciling;

/// <summary>The RESTORE commands of some keys, for all shards at once. After <paramref name="release"/>, others use its memory.</summary>
internal sealed class RestoreBatch(IReadOnlyList<Shard> shards, Action<RestoreBatch> release) : IWriteBatch
{
    private const int MaxDigits = 20;

    private readonly Share[] _shares = [.. shards.Select(static shard => new Share(shard))];
    private List<Entry> _keys = [];
    private int _database;
    private bool _replaces;
    private Failure? _failure;

    public void Fill(int database, List<Entry> keys, bool replaces, Func<ReadOnlySpan<byte>, int> shardOf)
    {
        (_database, _keys, _replaces, _failure) = (database, keys, replaces, null);
        foreach (Share share in _shares) share.Clear();
        for (int i = 0; i < keys.Count; i++)
        {
            Share share = _shares[shardOf(keys[i].Name.Span)];
            if (keys[i].Payload.Length > ValueParts.WholeBytes) share.Large.Add(i);
            else share.Add(i, keys[i], replaces);
        }
    }

    public void Send()
    {
        foreach (Share share in _shares.Where(static it => it.Encoded.Count + it.Large.Count > 0).TakeWhile(_ => _failure is null))
        {
            share.IsSent = Try(() =>
            {
                share.Shard.Select(0, _database);
                share.Shard.Send(share.Bytes.WrittenMemory);
            });
        }
    }

    // It reads the replies of all shards, also after a failure of one, since their connections are used afterwards.
    public (WriteOutcome[] Outcomes, Failure? Failure) Receive()
    {
        var outcomes = new WriteOutcome[_keys.Count];
        foreach (Share share in _shares.Where(static it => it.IsSent)) Try(() => Receive(share, outcomes));
        release(this);
        return (outcomes, _failure);
    }

    private void Receive(Share share, WriteOutcome[] outcomes)
    {
        (Shard shard, int next) = (share.Shard, 0);
        shard.Receive(share.Encoded.Count, reply => outcomes[share.Encoded[next++]] = OutcomeOf(reply));
        foreach (int i in share.Large.TakeWhile(_ => _failure is null))
            outcomes[i] = OutcomeOf(ValueParts.Restore(_keys[i].ToRestore(_replaces), shard.Call)!);
        shard.Select(_database, 0);

        WriteOutcome OutcomeOf(Reply reply)
        {
            if (!reply.IsError) return WriteOutcome.Written;
            if (reply.StartsWith("BUSYKEY"u8)) return WriteOutcome.Exists;
            _failure ??= shard.FailureOf(reply);
            return WriteOutcome.Failed;
        }
    }

    private bool Try(Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (FailureException e)
        {
            _failure ??= e.Failure;
            return false;
        }
    }

    /// <summary>The keys of one shard, by their indexes. The large ones travel in parts, after the others.</summary>
    private sealed class Share(Shard shard)
    {
        public Shard Shard => shard;

        public ArrayBufferWriter<byte> Bytes { get; } = new();

        public List<int> Encoded { get; } = [];

        public List<int> Large { get; } = [];

        public bool IsSent { get; set; }

        public void Clear()
        {
            Bytes.ResetWrittenCount();
            Encoded.Clear();
            Large.Clear();
            IsSent = false;
        }

        public void Add(int index, in Entry key, bool replaces)
        {
            bool expires = key.DeadlineMs >= 0;
            Encoded.Add(index);
            Bytes.Write(expires && replaces ? "*6\r\n"u8 : expires || replaces ? "*5\r\n"u8 : "*4\r\n"u8);
            AddArgument("RESTORE"u8);
            AddArgument(key.Name.Span);
            Span<byte> deadline = stackalloc byte[MaxDigits];
            Utf8Formatter.TryFormat(Math.Max(0, key.DeadlineMs), deadline, out int digits);
            AddArgument(deadline[..digits]);
            AddArgument(key.Payload.Span);
            if (expires) AddArgument("ABSTTL"u8);
            if (replaces) AddArgument("REPLACE"u8);
        }

        private void AddArgument(ReadOnlySpan<byte> argument)
        {
            Span<byte> to = Bytes.GetSpan(ReplyWriter.MaxBulkHeaderBytes + argument.Length + 2);
            int header = ReplyWriter.BulkHeader(to, argument.Length);
            argument.CopyTo(to[header..]);
            "\r\n"u8.CopyTo(to[(header + argument.Length)..]);
            Bytes.Advance(header + argument.Length + 2);
        }
    }
}
