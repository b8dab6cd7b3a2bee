namespace Hexad.Storage;

/// <summary>Migrations of keys and slots that are in the way of a save or a reload.</summary>
public interface IOpenMigrations
{
    /// <summary>Whether imported keys have yet to reach the files.</summary>
    bool IsStoringImport { get; }

    /// <summary>Ends the copy of slots and large values to other nodes, whose walks would delay a snapshot.</summary>
    void FailExport(string reason);

    /// <summary>The data will be replaced by that of a file. False if an import has come too far for that.</summary>
    bool TryStartAgain();
}
