using System.Linq;
using Hexad.Core;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Standby;

/// <summary>
/// Functions are changes of slot 0, and all shards need them. So the others copy them from its owner whenever a digest differs, which
/// also serves a shard that is new.
/// </summary>
internal sealed class FunctionCopy(NodeState node, Functions functions, ShardStore store, SourceWrites writes)
{
    private (FunctionLibrary[] Libraries, long Digest) _known = ([], 0);

    public long Digest
    {
        get
        {
            if (_known.Libraries.SequenceEqual(functions.Libraries.All)) return _known.Digest;
            ulong digest = Sources.Aggregate(0UL, static (sum, source) => Crc64.Continue(sum, source));
            return (_known = ([.. functions.Libraries.All], (long)digest)).Digest;
        }
    }

    public byte[][] Sources => [.. functions.Libraries.All.Select(static library => library.Source)];

    public void Replace(byte[][] sources) => store.InUnit(() =>
    {
        if (writes.ReplaceFunctions(sources) is { } fault)
            node.Host.Log(LogLevel.Warning, $"The standby cannot copy the functions of another shard: {fault}");
    });
}
