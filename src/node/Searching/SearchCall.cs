using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Searching;

/// <summary>A copy of a call of a search command. Argument 0 is its original name, or the alias by which it was called.</summary>
internal sealed record SearchCall(CommandRow Row, IReadOnlyList<byte[]> Arguments)
{
    /// <summary>The first argument: the name of an index, an alias or a dictionary.</summary>
    public string Name => LosslessUtf8.GetString(Arguments[1]);

    public static SearchCall Of(in CommandContext call)
    {
        byte[][] arguments = new byte[call.Count][];
        for (int i = 0; i < arguments.Length; i++) arguments[i] = call[i].ToArray();
        if (!call.Row.OriginalName.SequenceEqual(SearchAliases.Resolve(call[0])))
            arguments[0] = call.Row.OriginalNameFor(call[0]).ToArray();
        return new SearchCall(call.Row, arguments);
    }

    /// <summary>Null if the bytes are no call of a search command with a name.</summary>
    public static SearchCall? Read(TaggedReader reader, NodeState node)
    {
        (CommandRow? row, List<byte[]> arguments) = (node.Commands.Find(reader.Bytes()), reader.Arguments());
        bool isCall = reader.IsGood && row is not null && row.Categories.HasFlag(Acl.Search) && row.Accepts(arguments.Count);
        return isCall && arguments.Count > 1 ? new SearchCall(row!, arguments) : null;
    }

    public TaggedWriter Write() => new TaggedWriter().Bytes(Encoding.ASCII.GetBytes(Row.Name)).Arguments(Arguments);
}
