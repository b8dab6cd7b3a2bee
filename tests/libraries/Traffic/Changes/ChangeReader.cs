using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Traffic.Changes;

/// <summary>
/// Reads the stream of changes, at any node and with any COUNT. Often it resumes at an earlier position, as after a crash of its own,
/// and perhaps for some slots only.
/// </summary>
internal sealed class ChangeReader(ChangeTraffic traffic, ITransport transport, Func<IReadOnlyList<string>> addresses)
    : PortClient(traffic, transport, addresses, timeoutUs: 3_000_000)
{
    private const int FurthestBack = 400, WakesPerRead = 6;
    private const string NameField = "changes_stream:", Lost = "CHANGESLOST", Gap = "CHANGESLOST No node has";

    private string? _stream;
    private Reading? _reading;
    private (long Stamp, long Number) _after;
    private (int First, int Last) _slots;
    private bool _isBehind, _catchesUp;

    protected override string[][] Next(long nowUs)
    {
        _catchesUp = Traffic.IsCatchingUp;
        bool isAwaited = Traffic.IsAuditing || _catchesUp, hurries = isAwaited || _isBehind || Traffic.Reading is null;
        if ((Traffic.IsPaused && !isAwaited) || (!hurries && Random.Below(WakesPerRead) != 0)) return [];
        if (_reading != Traffic.Reading) (_stream, _reading) = (Traffic.Reading?.Stream, Traffic.Reading);
        if (_stream is null) return [["INFO", "changes"]];
        if (_reading is null) return [["XREAD", "STREAMS", _stream, "$"]];
        bool goesBack = !hurries && _reading.Changes.Count > _reading.Oldest && Random.Below(4) == 0;
        int span = Math.Min(FurthestBack, _reading.Changes.Count - _reading.Oldest), first = Random.Below(SlotIndex.Count);
        bool hasRange = goesBack && Traffic.IsSharded && Random.Below(2) == 0;
        _after = goesBack ? _reading.Changes[^(1 + Random.Below(span))].Position : _reading.Position;
        _slots = hasRange ? (first, first + Random.Below(SlotIndex.Count - first)) : Reading.AllSlots;
        string name = $"{_stream}{(hasRange ? $":{_slots.First}-{_slots.Last}" : "")}:arguments";
        string[] block = !hurries && Random.Below(2) == 0 ? ["BLOCK", "200"] : [];
        string count = goesBack || Random.Below(4) == 0 ? $"{1 + Random.Below(40)}" : "1000";
        return [["XREAD", "COUNT", count, .. block, "STREAMS", name, $"{_after.Stamp}-{_after.Number}"]];
    }

    protected override bool Take(List<Reply> replies, long nowUs)
    {
        Reply reply = replies[0];
        _isBehind = false;
        if (_reading != Traffic.Reading) return true;
        if (reply.IsError) return Refused(reply);
        if (_stream is null)
        {
            _stream = reply.Bulk.Split("\r\n").FirstOrDefault(static line => line.StartsWith(NameField, StringComparison.Ordinal))?
                [NameField.Length..];
            return _stream is not null;
        }

        // For a node without the log, the name is that of an ordinary key.
        if (reply.IsNull && _reading is null) _stream = null;
        if (reply.IsNull && _catchesUp) Traffic.IsCatchingUp = false;
        if (reply.IsNull) return _stream is not null;
        Change[] entries = Array.ConvertAll(reply.Tuple(1)[0].Tuple(2)[1].Elements, Change.Of);
        if (_reading is not null) _reading.Take(_after, _slots, entries);
        else if (entries is [{ IsProgress: true } cut]) Traffic.Reading = new Reading(Traffic, _stream!, cut.Position, nowUs);
        else throw reply.Unexpected("one progress entry");
        _isBehind = entries is [.., { IsProgress: false }] && entries[^1].Position == _reading?.Position;
        return true;
    }

    private bool Refused(Reply error)
    {
        bool isOff = error.Code == "ERR" && error.Text.Contains(" off", StringComparison.Ordinal);
        if (error.Code != Lost && !isOff && !Exchange.IsRefusal(error) && !Exchange.IsUncommitted(error))
            throw error.Unexpected("changes or a refusal");
        if (_reading is null) _stream = null;
        if (_reading is null || error.Code != Lost) return false;
        bool isGap = error.Text.StartsWith(Gap, StringComparison.Ordinal);
        Traffic.Judge(new Break(isGap, _after.Stamp, error.Text));
        if (isGap && _after != _reading.Position) _reading.Oldest = _reading.Changes.Count;
        else Traffic.BeginAnew();
        return false;
    }
}
