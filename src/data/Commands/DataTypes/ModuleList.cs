using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The built-in data types as the modules that clients look for, in MODULE LIST, HELLO and INFO.</summary>
public static class ModuleList
{
    /// <summary>The values of the lines "module" in INFO.</summary>
    public static IEnumerable<string> InfoLines =>
        DataTypes.Modules.Select(module => $"name={module.Name},ver={module.Version},api=1,filters=0,usedby=[],using=[],options=[]");

    /// <summary>Writes the list as a reply.</summary>
    public static void Write(ReplyWriter reply)
    {
        reply.Array(DataTypes.Modules.Count());
        foreach (ServerModule module in DataTypes.Modules)
        {
            reply.Map(4);
            reply.Bulk("name"u8);
            reply.Bulk(module.Name);
            reply.Bulk("ver"u8);
            reply.Integer(module.Version);
            reply.Bulk("path"u8);
            reply.Bulk(""u8);
            reply.Bulk("args"u8);
            reply.Array(0);
        }
    }
}
