using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The row of time series.</summary>
internal sealed class SeriesType() : ModuleType(ObjectType.TimeSeries, name: "TSDB-TYPE", SeriesReader.NewestVersion)
{
    public override ValuePreview Preview { get; } = new("time series", "sample", SeriesPreview.Fill, "ts.range", "ts.info");

    public override ServerModule Module { get; } = new("timeseries", 8_10_00);

    public override string Feature => "time-series";

    public override int OldestRedis => 8_06_00;

    public override Acl Category => Acl.TimeSeries;

    public override bool BeginsWithKey => true;

    public override ICollection NewStructure(ValueServices services) => new SeriesStore(services.Databases.Collections.Memory);

    public override bool Reads(int version) => version is >= SeriesReader.OldestVersion and <= SeriesReader.NewestVersion;

    public override ModuleLoader NewLoader(ValueServices services, int version) =>
        new Loader((SeriesStore)services.Databases.Collections.Of(Type), version);

    public override IReadOnlyList<byte[]> LinkedKeys(CommandServices services, Database db, ReadOnlySpan<byte> key) =>
        db.Peek(key) is var entry && SeriesCalls.IsSeries(entry) ? new SeriesLinks(services, db).FamilyOf(key, new(entry.Root)) : [];

    public override bool HasLinks(EntryRef entry) => new TimeSeries(entry.Root) is { HasSource: true } or { HasRules: true };

    public override void Renamed(in CommandContext context, ReadOnlySpan<byte> oldKey, ReadOnlySpan<byte> key)
    {
        // A moving series gets its name back, and a resumed move copies its linked keys again as they are then.
        if (!MovingKeyNames.IsTemporary(key)) new SeriesLinks(context).Renamed(oldKey, key);
    }

    private sealed class Loader(SeriesStore store, int version) : ModuleLoader
    {
        private readonly SeriesReader _reader = new(store, version);

        public override nint Create() => store.Create(default);

        public override bool Take(nint root, in ModuleItem item) => _reader.Take(new TimeSeries(root), item);

        public override bool End(nint root) => _reader.IsComplete;
    }
}
