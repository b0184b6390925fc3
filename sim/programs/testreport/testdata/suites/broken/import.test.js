throw new Error("twice");
