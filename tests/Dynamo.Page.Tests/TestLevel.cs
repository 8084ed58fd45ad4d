[assembly: AssemblyTrait("Level", "Long")]
