namespace Hexad.Control;

/// <summary>What a node's reply to INFO says about its disk, and about the files that it has loaded.</summary>
public sealed class StorageHealth(InfoFields info)
{
    /// <summary>Why it cannot store writes; null if it can. Only members of durable shards name the error.</summary>
    public string? Fault { get; } = info["durability_storage_error"] is { } error ? (error.Length > 0 ? error : null)
        : info["aof_last_write_status"] == "err" ? "the append-only file cannot be written"
        : info["rdb_last_bgsave_status"] == "err" ? "the last snapshot has failed" : null;

    /// <summary>Whether it has a <see cref="Fault"/>.</summary>
    public bool CannotStore => Fault is not null;

    /// <summary>Whether its data lacks commands of its append-only file, which have failed at its start.</summary>
    public bool HasFailedReplay { get; } =
        info.Number("aof_load_failed_commands") > 0 || info.Number("durability_data_incomplete") == 1;
}
