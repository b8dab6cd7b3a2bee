using System;
using System.Linq;
using Hexad.Core;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>The data on disk: snapshots, the append-only file, and the locks and temporary files of both.</summary>
public sealed class StorageModule
{
    private readonly Functions _functions;

    /// <summary>Snapshots contain the libraries of <paramref name="functions"/>, and old logs contain scripts.</summary>
    public StorageModule(NodeState node, ServingModule serving, Functions functions, Scripts scripts)
    {
        _functions = functions;
        Damage = new FileDamage(node, this);
        Files = new OwnedFiles(node, this);
        TemporaryFiles = new TemporaryFiles(node);
        LastDump = new LastDump(node, this);
        _functions = functions;
        Persistence = new PersistenceModule(node, serving, functions, this);
        Aof = new AofModule(node, serving, functions, this);
        LifeFile = new LifeFile(node, this);
        TornEnd = new TornEnd(node, this);
        ArrivingValues = new ArrivingValues(node, serving);
        BesideKeys = new BesideKeys(node, serving, this);
    }

    /// <summary>What the node does about damaged files.</summary>
    public FileDamage Damage { get; }

    /// <summary>Files that are locked for this node.</summary>
    public OwnedFiles Files { get; }

    /// <summary>Temporary files for snapshots.</summary>
    internal TemporaryFiles TemporaryFiles { get; }

    /// <summary>The names in the node's folder when it started.</summary>
    public string[] NamesAtStart => TemporaryFiles.NamesAtStart;

    /// <summary>The dump while it is the only copy of the data.</summary>
    public LastDump LastDump { get; }

    /// <summary>Snapshots on disk.</summary>
    public PersistenceModule Persistence { get; }

    /// <summary>The append-only file.</summary>
    public AofModule Aof { get; }

    /// <summary>The life of a member of a durable shard.</summary>
    public LifeFile LifeFile { get; }

    /// <summary>Whether such a member has cut off the end of its log.</summary>
    public TornEnd TornEnd { get; }

    /// <summary>Values of which only some parts have come.</summary>
    public ArrivingValues ArrivingValues { get; }

    /// <summary>What is stored beside the keys.</summary>
    public BesideKeys BesideKeys { get; }

    /// <summary>The definitions and indexes of search.</summary>
    public IStoredIndexes Indexes { get; set; } = null!;

    /// <summary>The replication history of the data.</summary>
    public IDataHistory DataHistory { get; set; } = null!;

    /// <summary>The key groups that the files name with which this node would start; null if that is not known.</summary>
    public KeyGroups? GroupsOfFiles { get; set; } = KeyGroups.None;

    /// <summary>A file has other key groups than this node: returns whether its keys may get other slots here than they had.</summary>
    public Func<KeyGroups, bool> PlacesFreely { get; set; } = static _ => true;

    /// <summary>The marks of the log of changes; null outside cluster mode.</summary>
    public IChangeMarks? ChangeMarks { get; set; }

    /// <summary>The sources of the libraries of functions.</summary>
    public byte[][] LibrarySources => [.. _functions.Libraries.All.Select(static library => library.Source)];

    /// <summary>Migrations of keys and slots.</summary>
    public IOpenMigrations? OpenMigrations { get; set; }

    /// <summary>Adds the commands that create the definitions of indexes and the libraries of functions.</summary>
    public void AddDefinitions(CommandEncoder commands)
    {
        Indexes.AddCommand(commands);
        foreach (FunctionLibrary library in _functions.Libraries.All)
        {
            commands.Begin(3);
            commands.Add("FUNCTION"u8);
            commands.Add("LOAD"u8);
            commands.Add(library.Source);
        }
    }
}
