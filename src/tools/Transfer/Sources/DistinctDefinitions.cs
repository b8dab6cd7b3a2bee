using System.Collections.Generic;
using System.Text;
using Hexad.Backup;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>The target for all shards of a source. Most have the same indexes and aliases, so only the first of a name passes.</summary>
internal sealed class DistinctDefinitions(ITransferTarget target) : ITransferTarget
{
    private readonly HashSet<(string Command, string Name)> _passed = [];

    public void Put(SplitKey key, PayloadPart part) => target.Put(key, part);

    public void AddLibrary(byte[] code) => target.AddLibrary(code);

    public void AddDefinition(byte[][] command)
    {
        (string verb, string name) = (Encoding.Latin1.GetString(command[0]), Encoding.Latin1.GetString(command[1]));
        if (verb is not ("FT.CREATE" or "FT.ALIASADD") || _passed.Add((verb, name))) target.AddDefinition(command);
    }

    public void Flush() => target.Flush();
}
